package signing

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"synod/internal/consortium/majority"
	"synod/internal/consortium/recovery"
	"synod/internal/store/founding"
	"synod/internal/store/tables"
	"synod/internal/trust/evidence"
)

// differencesMax is the number of rows that a doubt names. It counts the others.
const differencesMax = 40

// rowGroups has the names that package founding gives to the groups of a verdict. The review itself compares the join policy.
var rowGroups = map[string]string{
	"constitution": founding.GroupConstitution, "members": founding.GroupMembers, "other rules": founding.GroupSettings,
	"application": founding.GroupApplication, "users": founding.GroupUsers,
}

// rowNames says what a row of a table is. Each takes the row's key.
var rowNames = map[string]string{
	tables.MemberCerts: "the member %.64q", tables.Members: "the data or status of member %.64q", tables.MemberEncryptionKeys: "the encryption key of member %.64q",
	tables.UserCerts: "the user %.64q", tables.Users: "the data of user %.64q",
	tables.UserIDs: "the user ID for the certificate %.64q", tables.EndedKeys: "the end of the key %.64q",
	tables.JWTIssuers: "the token issuer %.200q", tables.CACertBundles: "the CA bundle %.100q",
	tables.Modules: "the module %.100q", tables.Endpoints: "the endpoint %.100q", tables.Seats: "the seat %.64q",
}

// partsOf has the tables whose rows come and go with a member or a user.
var partsOf = map[string]string{tables.Members: tables.MemberCerts, tables.MemberEncryptionKeys: tables.MemberCerts, tables.Users: tables.UserCerts}

// nameDifferences adds to the finding about changed tables which rows differ. It decides nothing: the verdict's ID has the
// digests. The rows of both sides must have these digests, so a host can withhold the words, but not choose them.
func (s State) nameDifferences(node *evidence.Gatherer, v *recovery.Verdict) error {
	if s.Rows == nil || v.Refusal != nil {
		return nil //nolint:nilerr // the verdict keeps its refusal
	}
	for _, findings := range [][]recovery.Finding{v.Doubts, v.Notices} {
		i := slices.IndexFunc(findings, func(f recovery.Finding) bool { return f.Kind == recovery.Tables })
		if i < 0 {
			continue
		}
		text, err := s.differences(node, v.Changed)
		if err != nil {
			return err
		}
		findings[i].Text += text
	}
	return nil
}

func (s State) differences(node *evidence.Gatherer, changed []recovery.TableGroup) (string, error) {
	var found []difference
	var unknown []string
	for _, g := range changed {
		group := rowGroups[g.Name]
		if group == "" {
			continue
		}
		before, after := majority.Rows{}, majority.Rows{}
		before.Add(group, s.Rows(group, g.Seen))
		var answer founding.Answer
		err := getJSON(node, "/node/founding?rows="+group, &answer)
		if errors.Is(err, ErrNeed) {
			return "", err
		}
		after.Add(group, answer.Rows)
		if before.Digest(group) != g.Seen || after.Digest(group) != g.Digest {
			unknown = append(unknown, "the "+g.Name)
			continue
		}
		found = append(found, differencesOf(before, after)...)
	}
	return describeDifferences(found) + describeUnknown(unknown), nil
}

// difference is one row. A forger gains most by the first kind, so these are named first.
type difference struct {
	kind int
	row  string
}

const (
	isAdded = iota
	isChanged
	isRemoved
)

func differencesOf(before, after majority.Rows) []difference {
	var found []difference
	for _, table := range keysOfBoth(before, after) {
		for _, key := range keysOfBoth(before[table], after[table]) {
			was, had := before[table][key]
			is, has := after[table][key]
			whole := partsOf[table]
			switch {
			case whole != "" && before.Has(whole, []byte(key)) != after.Has(whole, []byte(key)):
			case !had:
				found = append(found, difference{isAdded, nameOfRow(table, key)})
			case !has:
				found = append(found, difference{isRemoved, nameOfRow(table, key)})
			case !bytes.Equal(was, is):
				found = append(found, difference{isChanged, nameOfRow(table, key)})
			}
		}
	}
	return found
}

func keysOfBoth[V any](a, b map[string]V) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))))
}

func nameOfRow(table, key string) string {
	name := strings.TrimPrefix(table, tables.GovPrefix)
	switch {
	case rowNames[table] != "":
		return fmt.Sprintf(rowNames[table], key)
	case key == string(tables.UnitKey()):
		return fmt.Sprintf("the table %.100q", name)
	}
	return fmt.Sprintf("the row %.100q of the table %.100q", key, name)
}

func describeDifferences(found []difference) string {
	slices.SortFunc(found, func(a, b difference) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.row, b.row)) })
	found = slices.Compact(found)
	var texts []string
	for _, d := range found[:min(len(found), differencesMax)] {
		texts = append(texts, d.row+[]string{isAdded: " is added", isChanged: " is changed", isRemoved: " is removed"}[d.kind])
	}
	if len(found) > differencesMax {
		texts = append(texts, fmt.Sprintf("and %d further rows differ", len(found)-differencesMax))
	}
	if len(texts) == 0 {
		return ""
	}
	return ": " + strings.Join(texts, ", ")
}

func describeUnknown(groups []string) string {
	if len(groups) == 0 {
		return ""
	}
	slices.Sort(groups)
	return ". The node or this device lacks the rows that would say what differs in " + strings.Join(slices.Compact(groups), " and ")
}
