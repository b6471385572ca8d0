package replacement

import (
	"cmp"
	"context"
	"encoding/pem"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"synod"
	"synod/client"
	"synod/internal/base/printable"
	"synod/internal/consortium/rules"
	"synod/internal/consortium/tally"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/tables"
)

// Service has what a proposal is compared with.
type Service struct {
	Members []client.MemberInfo
	// Enforced says that the constitution knows the argument "replaces".
	Enforced bool
}

// Read asks a service for its members and its constitution.
func Read(ctx context.Context, read tally.Reader) (Service, error) {
	var members govwire.List[client.MemberInfo]
	err := read(ctx, govwire.ResourceMembers, &members)
	if err != nil {
		return Service{}, err
	}
	var constitution []byte
	err = read(ctx, govwire.ResourceConstitution, &constitution)
	return Service{Members: members.Value, Enforced: rules.Of(string(constitution)).ReplacesKeys}, err
}

// Member returns the member with an ID.
func (s Service) Member(id synod.MemberID) (client.MemberInfo, bool) {
	i := slices.IndexFunc(s.Members, func(m client.MemberInfo) bool { return m.ID == id })
	if i < 0 {
		return client.MemberInfo{}, false
	}
	return s.Members[i], true
}

// Replacement is what a proposal says of the member whose keys it replaces.
type Replacement struct {
	Old  synod.MemberID
	New  Keys
	Name string // of the member afterwards, or ""
	User AsUser

	data map[string]any
	role string
}

// Claimed returns the replacement that a proposal has the form of, or nil. Service.Recognise checks the claim.
func Claimed(body []byte) *Replacement {
	actions, err := tables.ProposedActions(body)
	if err != nil || len(actions) < 2 || actions[0].Name != "set_member" || actions[1].Name != "remove_member" {
		return nil
	}
	// A struct would also match keys in another case, which the constitution ignores.
	args, _ := decoded(actions[0].Args).(map[string]any)
	r := &Replacement{role: participant}
	var old string
	for name, value := range args {
		known := false
		switch name {
		case "replaces":
			old, known = value.(string)
		case "cert":
			r.New.Certificate, known = value.(string)
		case "encryption_pub_key":
			r.New.EncryptionKey, known = value.(string)
		case "recovery_role":
			r.role, known = value.(string)
		case "member_data":
			r.data, known = value.(map[string]any)
		}
		if !known {
			return nil
		}
	}
	if old == "" || !reflect.DeepEqual(decoded(actions[1].Args), map[string]any{"member_id": old}) || !r.New.arePlain() {
		return nil
	}
	r.Old = synod.MemberID(old)
	if !r.readUser(actions[2:]) {
		return nil
	}
	r.Name = displayname.Of(r.data, r.New.Certificate)
	return r
}

// arePlain is false for texts in which a node could find other keys than those of the check code.
func (k Keys) arePlain() bool {
	isOnly := func(text, kind string) bool {
		block, _ := pem.Decode([]byte(text))
		if block == nil {
			return false
		}
		again := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: block.Bytes})
		return strings.TrimSpace(string(again)) == strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))
	}
	return k.ID() != "" && isOnly(k.Certificate, "CERTIFICATE") && (k.EncryptionKey == "" || isOnly(k.EncryptionKey, "PUBLIC KEY"))
}

// Recognise returns the replacement if a proposal changes a member's keys, and nothing else but what Replacement.User says. Otherwise it returns nil.
func (s Service) Recognise(body []byte) *Replacement {
	r := Claimed(body)
	if r == nil {
		return nil
	}
	old, present := s.Member(r.Old)
	if !present && s.Enforced {
		return r // the constitution has compared it, and it can change nothing any more
	}
	if !present || s.checkKeys(old, r.New) != nil || !r.keeps(old) {
		return nil
	}
	return r
}

func (r *Replacement) keeps(old client.MemberInfo) bool {
	before, isObject := decoded(old.Data).(map[string]any)
	if !isObject && decoded(old.Data) != nil {
		return false
	}
	after := maps.Clone(r.data)
	_, wasNamed := before["name"]
	if !wasNamed && after["name"] == r.Name {
		delete(after, "name")
	}
	return r.Name == NameOf(old) && r.role == roleOf(old) && maps.EqualFunc(before, after, reflect.DeepEqual)
}

// Who returns the member's name, or else its old ID.
func (r *Replacement) Who() string { return cmp.Or(r.Name, string(r.Old)) }

// Comparison returns the lines that a voter reads. show is as for CheckCodes.
func (r *Replacement) Comparison(show func(digits string) string) string {
	return fmt.Sprintf("old key     %.12s\nnew key     %.12s\ncheck code  %s\n%s"+
		"Before you vote, compare the check code with the member over another channel, such as the phone. It covers both new keys.\n",
		printable.OneLine(string(r.Old)), string(r.New.ID()), show(r.New.CheckCode()), r.User.lines())
}
