package constitutions_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"synod/constitutions"
	"synod/internal/lab/testkit"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// These are rules on tables. internal/lab/hostile plays them with nodes.

type fields = map[string]any

func act(name string, args fields) fields { return fields{"name": name, "args": args} }

func idOf(digit string) string { return strings.Repeat(digit, 64) }

var (
	hostA, hostB, hostC   = idOf("a"), idOf("b"), idOf("c")
	nodeA, nodeB, newNode = idOf("1"), idOf("2"), idOf("3")
)

const hostData = `{"is_operator":true,"hidden_from_applications":true}`

// withoutNodes replaces what needs a running node. The guards of seats.js still come first.
const withoutNodes = `
actions.get("transition_node_to_trusted").run = ({ node_id }) =>
  row.put("nodes.info", { ...row.get("nodes.info", node_id), status: "Trusted" }, node_id);
`

// newSeats has four voters. The hosts A and B have seats with trusted nodes, and C has none. newNode waits for a.
func newSeats(t *testing.T, status tables.ServiceStatus) *consortium {
	t.Helper()
	c := newConsortium(t, status)
	c.source = constitutions.Seats(withoutNodes)
	for _, host := range []string{hostA, hostB, hostC} {
		c.setMember(host, tables.MemberActive, hostData)
	}
	c.setNode(nodeA, `{"status":"Trusted"}`)
	c.setNode(nodeB, `{"status":"Trusted"}`)
	c.setNode(newNode, `{"status":"Pending","node_data":{"seat":"a"},"rpc_interfaces":{"z":{"published_address":"z:1"},"m":{"published_address":"m:1"}}}`)
	c.applies("", setSeat("a", hostA, nodeA), setSeat("b", hostB, nodeB))
	return c
}

func (c *consortium) setMember(id string, status tables.MemberStatus, data string) {
	c.write(func(tx *kv.Tx) {
		c.put(tx, tables.Members, []byte(id), tables.MemberInfo{Status: status, MemberData: json.RawMessage(data)})
	})
}

func (c *consortium) setRow(table, key, row string) {
	c.write(func(tx *kv.Tx) { tx.Put(table, []byte(key), []byte(row)) })
}

func (c *consortium) setNode(id, row string) { c.setRow(tables.Nodes, id, row) }

func (c *consortium) wantRow(table, key, part string) {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	row, _ := tx.Get(table, []byte(key))
	if !strings.Contains(string(row), part) {
		c.t.Errorf("got the row %q in %s, want one with %s", row, table, part)
	}
}

// applies runs a proposal that has passed. It must fail with a complaint, or succeed if that is "".
func (c *consortium) applies(complaint string, actions ...fields) {
	c.t.Helper()
	tx := c.store.Begin()
	defer tx.Release()
	_, err := c.engine.CallGov(c.t.Context(), js.GovCall{
		Module: "constitution", Source: c.source, Function: "apply", Args: []any{proposalOf(c.t, actions...), "id"}, Access: js.GovReadWrite, Tx: tx,
		Effects: &js.Effects{
			TransitionServiceToOpen: func(_, _ []byte) error { return nil },
			SetSealedResume:         func(bool) error { return nil },
		},
	})
	if (err == nil) != (complaint == "") || !strings.Contains(fmt.Sprint(err), complaint) {
		c.t.Fatalf("%v: got the error %v, want %q", actions, err, complaint)
	}
	if err != nil {
		return
	}
	c.at.SeqNo++
	err = c.store.Commit(tx.WriteSet(), c.at)
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *consortium) resolves(want, proposer string, votes []vote, actions ...fields) {
	c.t.Helper()
	got := c.resolve(proposer, votes, actions...)
	if got != want {
		c.t.Errorf("%v by %.8s with %v: got %s, want %s", actions, proposer, votes, got, want)
	}
}

func setSeat(seat, host, node string) fields {
	return act("set_seat", fields{"seat": seat, "host_id": host, "host_can_read_data": false, "node_id": node})
}

func onSeat(name, seat, node string) fields {
	return act(name, fields{"seat": seat, "node_id": node, "valid_from": "2026-01-01T00:00:00Z"})
}

const hasLeft = `{"status":"Retired","retired_committed":true}`

func TestHostPassesOnlyItsOwnActionsAlone(t *testing.T) {
	its := []string{"vacate_seat", "fill_seat", "set_node_certificate_validity", "trigger_snapshot"}
	all := []vote{{"voter0", true}, {"voter1", true}, {"voter2", true}, {"unmarked", true}, {hostA, true}}
	for _, status := range []tables.ServiceStatus{tables.ServiceOpening, tables.ServiceOpen, tables.ServiceRecovering, tables.ServiceWaitingForRecoveryShares} {
		t.Run(string(status), func(t *testing.T) {
			c := newSeats(t, status)
			tx := c.store.Begin()
			var names []string
			c.call(tx, js.GovReadOnly, &names, "names")
			tx.Release()
			if len(names) < 48 {
				t.Fatalf("got %d actions, want all", len(names))
			}
			for _, name := range names {
				if !slices.Contains(its, name) {
					c.resolves("Rejected", hostA, all, onSeat(name, "a", nodeA))
				}
			}
			for _, name := range its {
				own := onSeat(name, "a", nodeA)
				c.resolves("Accepted", hostA, nil, own)
				if name != "trigger_snapshot" { // it names no seat
					c.resolves("Rejected", hostA, nil, onSeat(name, "b", nodeB))
				}
				c.resolves("Rejected", hostA, nil, own, own)
				c.resolves("Rejected", hostC, nil, own)
				c.resolves("Rejected", hostC, nil, act(name, fields{})) // no seat is not its seat
				c.resolves("Open", "voter0", nil, own)
			}
			c.resolves("Rejected", hostA, nil, onSeat("set_node_certificate_validity", "a", newNode))
			c.resolves("Rejected", hostA, nil)
		})
	}
}

func TestSeatsCountOnlyMembersVotes(t *testing.T) {
	c, action := newSeats(t, tables.ServiceOpen), act("trigger_snapshot", nil)
	hosts := func(inFavour bool) []vote { return []vote{{hostA, inFavour}, {hostB, inFavour}, {hostC, inFavour}} }
	c.resolves("Open", "voter0", append(hosts(true), vote{"voter0", true}, vote{"voter1", true}, vote{"nobody", true}), action)
	c.resolves("Accepted", "voter0", append(hosts(false), vote{"voter0", true}, vote{"voter1", true}, vote{"voter2", true}), action)
	c.resolves("Open", "voter0", append(hosts(false), vote{"voter1", false}), action)
	c.resolves("Rejected", "voter0", []vote{{"voter0", true}, {"voter1", false}, {"voter2", false}}, action)
}

func TestSeatsCountFoundersBeforeTheyAreActive(t *testing.T) {
	for status, want := range map[tables.ServiceStatus]string{tables.ServiceOpening: "Open", tables.ServiceOpen: "Accepted", tables.ServiceRecovering: "Accepted"} {
		c := newSeats(t, status)
		for _, id := range []string{"voter1", "voter2", "unmarked"} {
			c.setMember(id, tables.MemberAccepted, "{}")
		}
		c.resolves(want, "voter0", []vote{{"voter0", true}}, act("trigger_snapshot", nil))
	}
}

func TestSeatIsFilledOnlyAfterItsNodeHasLeft(t *testing.T) {
	c, fill := newSeats(t, tables.ServiceOpen), onSeat("fill_seat", "a", newNode)
	c.applies("still has the node "+nodeA, fill)
	c.applies("does not have the node", onSeat("vacate_seat", "a", nodeB))
	c.applies("still has the node "+nodeA, onSeat("vacate_seat", "a", nodeA), fill)
	c.applies("", onSeat("vacate_seat", "a", nodeA))
	c.wantRow(tables.Nodes, nodeA, `"Retired"`)
	c.applies("still has the node "+nodeA, fill)

	c.setNode(nodeA, hasLeft)
	c.applies("There is no seat", onSeat("fill_seat", "x", newNode))
	c.applies("No such node", onSeat("fill_seat", "a", idOf("9")))
	c.applies("has left the service", onSeat("fill_seat", "a", nodeA))
	c.applies("already has the seat b", onSeat("fill_seat", "a", nodeB))
	for _, data := range []string{`null`, `"a"`, `{"seat":"b"}`, `{"seat":["a"]}`, `{"Seat":"a"}`, `{"__proto__":{"seat":"a"}}`} {
		c.setNode(idOf("4"), `{"status":"Pending","node_data":`+data+`}`)
		c.applies("was not started for the seat a", onSeat("fill_seat", "a", idOf("4")))
	}
	c.setNode(idOf("4"), `{"status":"Pending","node_data":{"seat":"a"}}`)
	c.applies("still has the node "+newNode, fill, onSeat("fill_seat", "a", idOf("4")))
	c.setRow(tables.NodeReaders, idOf("4"), "true")
	c.applies("is a read replica", onSeat("fill_seat", "a", idOf("4")))

	c.write(func(tx *kv.Tx) { tx.Delete(tables.Nodes, []byte(nodeA)) }) // anybody may, once it has left
	c.applies("", fill)
	c.wantRow(tables.Nodes, newNode, `"Trusted"`)
	c.wantRow(tables.SeatNodes, "a", `{"node_id":"`+newNode+`","address":"m:1"}`)
}

// Nodes refuse a joining node with the address of a trusted one. So the second host could not return.
func TestHostCannotTakeTheAddressOfAnotherSeat(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	waiting := func(id, seat string) fields {
		c.setNode(id, `{"status":"Pending","node_data":{"seat":"`+seat+`"},"node_to_node_interface":{"published_address":"b:1"}}`)
		return onSeat("fill_seat", seat, id)
	}
	c.setNode(nodeA, hasLeft)
	c.setNode(nodeB, hasLeft)
	c.applies("", waiting(idOf("4"), "b"))
	c.write(func(tx *kv.Tx) { tx.Delete(tables.Nodes, []byte(idOf("4"))) })
	c.applies("the address of the seat b", waiting(idOf("5"), "a"))
	c.applies("", waiting(idOf("6"), "b"))
	c.applies("", act("remove_seat", fields{"seat": "b"}), waiting(idOf("5"), "a"))
}

func TestOnlyTheFirstHostVacatesForNewCode(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	c.applies("", act("vacate_seat", fields{"seat": "a", "node_id": nodeA, "others": []string{nodeB}}))
	c.applies("has left the service meanwhile", act("vacate_seat", fields{"seat": "b", "node_id": nodeB, "others": []string{nodeA}}))
}

func TestNodeOfARemovedSeatCountsUntilItHasLeft(t *testing.T) {
	remove := act("remove_seat", fields{"seat": "a"})
	for what, tc := range map[string]struct {
		then            []fields
		seat, complaint string
	}{
		"the same seat again":         {[]fields{setSeat("a", hostA, "")}, "a", "still has the node " + nodeA},
		"another seat for its host":   {[]fields{setSeat("d", hostA, "")}, "d", "still has the node " + nodeA},
		"after another host's turn":   {[]fields{setSeat("a", hostC, ""), remove, setSeat("d", hostA, "")}, "d", "still has the node " + nodeA},
		"a new seat for another host": {[]fields{setSeat("d", hostC, "")}, "d", ""},
	} {
		t.Run(what, func(t *testing.T) {
			c := newSeats(t, tables.ServiceOpen)
			c.setNode(newNode, `{"status":"Pending","node_data":{"seat":"`+tc.seat+`"}}`)
			c.applies("", remove)
			c.wantRow(tables.Nodes, nodeA, `"Retired"`)
			c.resolves("Rejected", hostA, nil, onSeat("fill_seat", "a", newNode))
			c.applies("", tc.then...)
			c.applies(tc.complaint, onSeat("fill_seat", tc.seat, newNode))
			if tc.complaint != "" {
				c.setNode(nodeA, hasLeft)
				c.applies("", onSeat("fill_seat", tc.seat, newNode))
			}
		})
	}
}

func TestSetSeatRefusesWhoCannotBeAHost(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	c.applies("is not a member", setSeat("c", idOf("d"), ""))
	for _, data := range []string{`{}`, `{"is_operator":true}`, `{"hidden_from_applications":true}`} {
		c.setMember(idOf("d"), tables.MemberActive, data)
		c.applies("cannot be a host", setSeat("c", idOf("d"), ""))
	}
	c.setMember(idOf("d"), tables.MemberActive, hostData)
	c.setRow(tables.MemberEncryptionKeys, idOf("d"), "key")
	c.applies("cannot be a host", setSeat("c", idOf("d"), ""))
	c.applies("a host has only one", setSeat("c", hostA, ""))
	c.applies("is not trusted", setSeat("c", hostC, newNode))
	c.applies("already has the seat a", setSeat("c", hostC, nodeA))

	c.applies("", setSeat("a", hostC, "")) // a new key takes the seat with its node
	c.resolves("Rejected", hostA, nil, onSeat("vacate_seat", "a", nodeA))
	c.resolves("Accepted", hostC, nil, onSeat("set_node_certificate_validity", "", nodeA))
}

func TestSeatsNeedOneController(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	c.applies("cannot have sealed resume", act("set_sealed_resume", fields{"allowed": true}))
	c.applies("", act("set_sealed_resume", fields{"allowed": false}))
	c.applies("", act("remove_seat", fields{"seat": "a"}), act("remove_seat", fields{"seat": "b"}), act("set_sealed_resume", fields{"allowed": true}))
	c.setRow(tables.SealedResume, string(tables.UnitKey()), `{"allowed":true}`)
	c.applies("with sealed resume cannot have seats", setSeat("c", hostC, ""))
	c.setRow(tables.SealedResume, string(tables.UnitKey()), `{"allowed":false}`)
	c.applies("", setSeat("c", hostC, ""))

	c.setMember("operator", tables.MemberActive, `{"is_operator":true,"owner":"Synod managed service"}`)
	c.applies("A managed network cannot have seats", setSeat("a", hostA, ""))
}

func TestVoteSaysThatHostsOfVirtualNodesReadData(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	c.setRow(tables.VirtualHostData, "code", "")
	c.applies("the host can read all data", setSeat("c", hostC, ""))
	c.applies("", act("set_seat", fields{"seat": "c", "host_id": hostC, "host_can_read_data": true}))
}

func TestLimitsOfSeats(t *testing.T) {
	c := newSeats(t, tables.ServiceOpen)
	for i := 2; i < 15; i++ {
		host := fmt.Sprintf("%064d", i)
		c.setMember(host, tables.MemberAccepted, hostData)
		c.applies("", setSeat(fmt.Sprint("seat-", i), host, ""))
	}
	c.applies("at most 15 seats", setSeat("c", hostC, ""))
	c.applies("", setSeat("a", hostC, ""))

	tx := c.store.Begin()
	defer tx.Release()
	for name, want := range map[string]bool{
		"0": true, strings.Repeat("a", 32): true, strings.Repeat("a", 33): false, "": false, "-a": false, "A": false, "a b": false, "a\n": false,
	} {
		var got struct{ Valid bool }
		c.call(tx, js.GovReadOnly, &got, "validate", proposalOf(t, setSeat(name, hostA, "")))
		if got.Valid != want {
			t.Errorf("the name %q: got valid %t, want %t", name, got.Valid, want)
		}
	}
}

func TestServiceOpensOnlyIfEachVoterHasASeat(t *testing.T) {
	open := act("transition_service_to_open", fields{"next_service_identity": "next", "previous_service_identity": "previous"})
	extra := idOf("4")
	for _, status := range []tables.ServiceStatus{tables.ServiceOpening, tables.ServiceRecovering} {
		c := newSeats(t, status)
		c.applies("", open)
		c.setNode(extra, `{"status":"Trusted"}`)
		c.applies(extra+" has no seat", open)
		c.applies(extra+" has no seat", act("remove_node", fields{"node_id": extra}), open) // it would still vote
		c.setNode(extra, hasLeft)
		c.applies("", open)
		c.setNode(extra, `{"status":"Trusted"}`)
		c.applies("", setSeat("c", hostC, extra), open)
		c.setNode(idOf("5"), `{"status":"Trusted"}`)
		c.setRow(tables.NodeReaders, idOf("5"), "true")
		c.applies("", open)
	}
}

// Whoever has allowed code can add rows of pending nodes, with the deepest data that Go's decoder takes.
func TestPendingNodeCannotKeepAServiceClosed(t *testing.T) {
	c := newSeats(t, tables.ServiceRecovering)
	data := strings.Repeat("[", 9990) + strings.Repeat("]", 9990)
	c.setNode(idOf("4"), string(testkit.Must(tables.Marshal(tables.NodeInfo{Status: tables.NodePending, NodeData: json.RawMessage(data)}))))
	c.applies("", act("transition_service_to_open", fields{"next_service_identity": "next", "previous_service_identity": "previous"}))
}
