package userkeys

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"synod/internal/base/sha256hex"
	"synod/internal/store/tables"
)

// Moves has what a proposal does to users whose ID is not their certificate's fingerprint.
// A constitution writes rows under the fingerprint, and Finish moves them to the ID.
type Moves struct {
	added    map[string]string // IDs by fingerprint, of set_user
	passedOn map[string]bool   // the fingerprints in added that come with "replaces"
	changed  map[string]string // IDs by fingerprint, of set_user_data
	removed  map[string]bool   // IDs
}

// action has the arguments of a proposed action. A struct would also match "USER_ID", which a constitution ignores.
type action struct {
	name string
	args map[string]any
}

func (a action) text(name string) string {
	text, _ := a.args[name].(string)
	return text
}

func actionsOf(proposal []byte) []action {
	proposed, _ := tables.ProposedActions(proposal) // a constitution may define another format
	actions := make([]action, len(proposed))
	for i, p := range proposed {
		actions[i].name = p.Name
		_ = json.Unmarshal(p.Args, &actions[i].args) // other arguments name no user
	}
	return actions
}

// PlanMoves reads a proposal before the constitution carries it out. An error says why it must not pass.
func PlanMoves(tx tables.Reader, proposal []byte) (*Moves, error) {
	m := &Moves{added: map[string]string{}, passedOn: map[string]bool{}, changed: map[string]string{}, removed: map[string]bool{}}
	actions := actionsOf(proposal)
	for _, a := range actions {
		name := a.text("user_id")
		switch a.name {
		case "remove_user":
			m.removed[Named(tx, name)] = true
		case "set_user_data":
			m.changed[name] = Named(tx, name)
		}
	}
	for _, a := range actions {
		if a.name != "set_user" {
			continue
		}
		err := m.planAddition(tx, a)
		if err != nil {
			return nil, err
		}
	}
	// The constitution's own result stands for all other users.
	maps.DeleteFunc(m.changed, func(fingerprint, id string) bool { return fingerprint == id })
	maps.DeleteFunc(m.removed, func(id string, _ bool) bool { return !isNamedOtherwise(tx, actions, id) })
	return m, nil
}

// PassesOn reports whether the proposal gives a user's ID to another certificate.
func (m *Moves) PassesOn() bool { return len(m.passedOn) > 0 }

// isNamedOtherwise reports whether a remove_user names a user by a later certificate.
func isNamedOtherwise(tx tables.Reader, actions []action, id string) bool {
	return slices.ContainsFunc(actions, func(a action) bool {
		return a.name == "remove_user" && a.text("user_id") != id && Named(tx, a.text("user_id")) == id
	})
}

func (m *Moves) planAddition(tx tables.Reader, a action) error {
	certs := Certificates([]byte(a.text("cert")))
	replaces := a.text("replaces")
	if len(certs) == 0 && replaces != "" {
		return fmt.Errorf("the certificate for user %.64q cannot be read", replaces)
	}
	if len(certs) == 0 {
		return nil
	}
	fingerprint := sha256hex.Sum(certs[0].Raw)
	if replaces == "" {
		return m.planReturn(tx, fingerprint)
	}
	id := Named(tx, replaces)
	owner, _ := IDOf(tx, []byte(id))
	switch {
	case !m.removed[id]: // so the constitution has counted the votes for a removal too
		return fmt.Errorf("set_user replaces user %.64q, so the proposal must also have remove_user for that ID", replaces)
	case string(owner) != id:
		return fmt.Errorf("replaces names an earlier certificate of user %s: name that ID", owner)
	case fingerprint == id:
		return fmt.Errorf("this is the first certificate of user %s: a replacement needs another one", id)
	}
	for _, cert := range certs {
		owner, hasPassedOn := IDOf(tx, []byte(sha256hex.Sum(cert.Raw)))
		if hasPassedOn && string(owner) != id {
			return fmt.Errorf("the certificate belongs to user %s, and cannot get a second ID: make a new one", owner)
		}
	}
	m.added[fingerprint], m.passedOn[fingerprint] = id, true
	return nil
}

// planReturn gives a certificate the ID that it had before. Voters read "Add user", so a replaced
// certificate must not take that ID from its present holder.
func (m *Moves) planReturn(tx tables.Reader, fingerprint string) error {
	id, hasPassedOn := IDOf(tx, []byte(fingerprint))
	if !hasPassedOn {
		return nil
	}
	row, isUser := tx.Get(tables.UserCerts, id)
	if isUser && !Admits(row, fingerprint) {
		return fmt.Errorf("this certificate of user %s has been replaced: add a new certificate, or remove that user first", id)
	}
	if string(id) != fingerprint {
		m.added[fingerprint] = string(id)
	}
	return nil
}

// Finish follows the constitution's apply.
func (m *Moves) Finish(tx tables.Writer) error {
	for id := range m.removed {
		drop(tx, id)
	}
	for _, fingerprint := range slices.Sorted(maps.Keys(m.changed)) {
		if m.added[fingerprint] == "" {
			move(tx, tables.Users, fingerprint, m.changed[fingerprint])
		}
	}
	for _, fingerprint := range slices.Sorted(maps.Keys(m.added)) {
		id := m.added[fingerprint]
		row, isAdded := tx.Get(tables.UserCerts, []byte(fingerprint))
		if !isAdded && m.passedOn[fingerprint] {
			return fmt.Errorf("the proposal does not leave a new certificate for user %s", id)
		}
		if !isAdded {
			continue
		}
		if m.passedOn[fingerprint] {
			link(tx, id, row)
		}
		move(tx, tables.UserCerts, fingerprint, id)
		move(tx, tables.Users, fingerprint, id)
	}
	return nil
}

// link gives the certificates in a row an ID, for good. The ID's own row makes nodes refuse the first certificate.
func link(tx tables.Writer, id string, row []byte) {
	tx.Put(tables.UserIDs, []byte(id), []byte(id))
	for i, cert := range Certificates(row) {
		fingerprint := sha256hex.Sum(cert.Raw)
		tx.Put(tables.UserIDs, []byte(fingerprint), []byte(id))
		if i > 0 && fingerprint != id {
			drop(tx, fingerprint) // it may have been a user of its own
		}
	}
}

// move also carries over that there is no row.
func move(tx tables.Writer, table, from, to string) {
	row, found := tx.Get(table, []byte(from))
	if !found {
		tx.Delete(table, []byte(to))
		return
	}
	tx.Put(table, []byte(to), row)
	tx.Delete(table, []byte(from))
}

func drop(tx tables.Writer, id string) {
	tx.Delete(tables.UserCerts, []byte(id))
	tx.Delete(tables.Users, []byte(id))
}
