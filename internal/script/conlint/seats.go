package conlint

import (
	"strconv"
	"strings"

	"synod"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// hostActions are those that the host of a seat may pass alone, in addition to OperatorActions.
var hostActions = []string{"vacate_seat", "fill_seat"}

// hasSeats reports whether the text names the table of seats, as constitutions/seats does. Its actions are
// refused in a service without seats, and the report would then not show what a host passes alone.
func (l *linter) hasSeats() bool {
	return strings.Contains(l.src.text, strconv.Quote(strings.TrimPrefix(tables.Seats, tables.GovPrefix)))
}

// putSeats gives the operator a seat whose node has left, and adds a node for that seat and a host without one.
func putSeats(tx *kv.Tx) {
	putRow(tx, tables.Seats, []byte("a"), args{"host_id": idOf("is_operator")})
	putRow(tx, tables.SeatNodes, []byte("a"), args{"node_id": idOf("former node")})
	putRow(tx, tables.Nodes, []byte(idOf("next node")), args{"status": "Pending", "certificate_signing_request": "csr", "node_data": args{"seat": "a"}})
	putRow(tx, tables.Members, []byte(idOf("host")), args{"status": "Accepted", "member_data": args{"is_operator": true, tables.HiddenMark: true}})
}

// unmanagedWorld is world without the member of a managed server, beside which set_seat is rightly refused.
func (l *linter) unmanagedWorld(people []person) (*kv.Store, error) {
	store, err := l.world(people)
	if err != nil {
		return nil, err
	}
	const mark = "owner=Synod managed service"
	gone := kv.MapWrites{Name: tables.Members, Removes: [][]byte{[]byte(idOf(mark)), []byte(idOf(mark + " key"))}}
	return store, store.Commit(&kv.WriteSet{Maps: []kv.MapWrites{gone}}, synod.TxID{View: 2, SeqNo: 2})
}

// seatArguments fit the rows of putSeats.
var seatArguments = map[string]args{
	"set_seat":          {"seat": "b", "host_id": idOf("host"), "host_can_read_data": true},
	"remove_seat":       {"seat": "a"},
	"vacate_seat":       {"seat": "a", "node_id": idOf("former node"), "others": []any{idOf("trusted node")}},
	"fill_seat":         {"seat": "a", "node_id": idOf("next node"), "valid_from": "20251123145045Z", "validity_period_days": 3},
	"set_sealed_resume": {"allowed": false}, // seats rule it out
}
