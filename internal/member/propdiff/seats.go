package propdiff

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"

	"synod"
	"synod/internal/consortium/rules"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/govwire"
	"synod/internal/member/seats"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// HostWarnings says in sentences which hosts of seats a proposal lets read all data. hasSeats is about the service before it.
func HostWarnings(body []byte, hasSeats bool) (all []string) {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	for _, a := range actions {
		if a.Name != "set_seat" {
			continue
		}
		hasSeats = true
		args := argumentsOf(a)
		if args["host_can_read_data"] == true { // without it, the action fails while virtual nodes may join
			all = append(all, fmt.Sprintf("The host of the seat %s can read all data, because whoever runs a virtual node can read its memory.", shown(args["seat"], nil)))
		}
	}
	if hasSeats && slices.ContainsFunc(actions, allowsVirtualNodes) {
		all = append(all, "This allows virtual nodes in a service with seats. Each host can start one without a vote, and then read all data.")
	}
	return all
}

// hostWarningsAt is HostWarnings for a running service. It asks the service only about a proposal that allows
// virtual nodes, and assumes seats if that fails.
func hostWarningsAt(ctx context.Context, read Reader, body []byte) []string {
	actions, _ := tables.ProposedActions(body) // an unreadable proposal has none
	if !slices.ContainsFunc(actions, allowsVirtualNodes) {
		return HostWarnings(body, false)
	}
	all, err := readSeats(ctx, read)
	return HostWarnings(body, err != nil || len(all) > 0)
}

func allowsVirtualNodes(a tables.ProposedAction) bool {
	if a.Name != "approve_release" {
		return a.Name == "add_virtual_measurement" || a.Name == "add_virtual_host_data"
	}
	allow := argumentsOf(a)["allow"]
	measurements, _ := field(allow, "virtual_measurement").([]any)
	hostData, _ := field(allow, "virtual_host_data").([]any)
	return len(measurements)+len(hostData) > 0
}

// argumentsOf returns a map, because a struct would also match names in another case, which the constitution ignores.
func argumentsOf(a tables.ProposedAction) (args map[string]any) {
	_ = json.Unmarshal(a.Args, &args) // what is no object has none
	return args
}

// seatTitle returns the title of a proposal in the form of synod seat add or remove, and else "". It names each member
// that the proposal removes, and hides set_member only for a new member without a vote or a share.
func (d Described) seatTitle(actions []tables.ProposedAction, names map[string]string) string {
	_, described := d["set_seat"]
	if !described || names == nil {
		return ""
	}
	removal := ""
	last := actions[len(actions)-1]
	if last.Name == "remove_member" {
		removal = ", and remove member " + shown(argumentsOf(last)["member_id"], names)
		actions = actions[:len(actions)-1]
	}
	if len(actions) == 2 && addsHost(actions[0], argumentsOf(actions[1]), names) && actions[1].Name == "set_seat" {
		actions = actions[1:]
	}
	if len(actions) != 1 {
		return ""
	}
	args := argumentsOf(actions[0])
	seat := shown(args["seat"], nil)
	switch {
	case actions[0].Name == "remove_seat":
		return "Remove the seat " + seat + removal
	case actions[0].Name != "set_seat":
		return ""
	case args["host_can_read_data"] == true:
		return fmt.Sprintf("Give the seat %s to host %s, who can read all data%s", seat, shown(args["host_id"], nil), removal)
	}
	return fmt.Sprintf("Give the seat %s to host %s%s", seat, shown(args["host_id"], nil), removal)
}

// addsHost reports whether an action does nothing but add the host that the arguments of set_seat name.
func addsHost(a tables.ProposedAction, seat map[string]any, names map[string]string) bool {
	args := argumentsOf(a)
	text, _ := args["cert"].(string)
	certs := identity.CertsDER([]byte(text))
	if a.Name != "set_member" || len(args) != 2 || len(certs) != 1 {
		return false
	}
	id := string(identity.MemberIDOf(certs[0]))
	_, isMember := names[id]
	name, _ := seat["seat"].(string)
	var data any
	err := json.Unmarshal(seats.HostData(name), &data)
	return err == nil && !isMember && seat["host_id"] == id && reflect.DeepEqual(args["member_data"], data)
}

func hasRows(tx *kv.Tx, table string) (found bool) {
	tx.ForEach(table, func(_, _ []byte) bool {
		found = true
		return false
	})
	return found
}

// readSeats returns none for the nodes of CCF.
func readSeats(ctx context.Context, read Reader) ([]seats.Seat, error) {
	var list struct{ Value []seats.Seat }
	err := read(ctx, "service/seats", &list)
	if synod.HasStatus(err, http.StatusNotFound) {
		return nil, nil
	}
	return list.Value, err
}

// seats copies the seats, and the code of virtual nodes, by which set_seat decides.
func (c *copier) seats() error {
	if !rules.Of(textOf(c.rows[tables.Constitution][string(tables.UnitKey())])).HasSeats {
		return nil
	}
	all, err := readSeats(c.ctx, c.read)
	if err != nil {
		return err
	}
	for _, s := range all {
		err = c.json(tables.Seats, s.Name, tables.Seat{HostID: s.HostID})
		if err == nil && s.NodeID != "" {
			err = c.json(tables.SeatNodes, s.Name, tables.SeatNode{NodeID: s.NodeID, Address: s.Address})
		}
		if err != nil {
			return err
		}
	}
	var policy struct{ Virtual attest.CodePolicy }
	err = c.read(c.ctx, govwire.ResourceJoinPolicy, &policy)
	if err != nil {
		return err
	}
	for _, key := range policy.Virtual.HostData {
		c.raw(tables.VirtualHostData, key, tables.UnitKey()) // the value in a table that is a set
	}
	for _, key := range policy.Virtual.Measurements {
		err = c.json(tables.VirtualMeasurements, key, tables.AllowedToJoin)
		if err != nil {
			return err
		}
	}
	return nil
}
