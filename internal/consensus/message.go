package consensus

import (
	"errors"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// Numbers of fields in raft.proto.
const (
	messageEntries protowire.Number = 7

	entryType  protowire.Number = 1
	entryTerm  protowire.Number = 2
	entryIndex protowire.Number = 3
	entryData  protowire.Number = 4
)

// placedEntry is an entry of raft with the values that it points to, so that many need one allocation.
type placedEntry struct {
	pb.Entry
	kind        pb.EntryType
	term, index uint64
}

func (e *placedEntry) set(kind pb.EntryType, term, index uint64, data []byte) *pb.Entry {
	e.kind, e.term, e.index = kind, term, index
	e.Type, e.Term, e.Index, e.Data = &e.kind, &e.term, &e.index, data
	return &e.Entry
}

var errMessage = errors.New("not a message of raft")

// DecodeMessage reads a message of another node, with the same values as proto.Unmarshal. That would
// copy each entry, and make five allocations for it. Here the entries point into b, which must not
// change any more.
func DecodeMessage(b []byte) (*pb.Message, error) {
	m := &pb.Message{}
	var entries []placedEntry // room for the next ones
	other := make([]byte, 0, 64)
	for len(b) > 0 {
		number, kind, size := protowire.ConsumeField(b)
		if size < 0 {
			return nil, errMessage
		}
		field := b[:size]
		b = b[size:]
		if number != messageEntries || kind != protowire.BytesType {
			other = append(other, field...)
			continue
		}
		if len(entries) == 0 {
			// As many as fit if the others have this size. The limit bounds a wrong guess.
			entries = make([]placedEntry, min(len(b)/size+1, batchMax))
		}
		_, _, tag := protowire.ConsumeTag(field)
		content, _ := protowire.ConsumeBytes(field[tag:])
		if err := entries[0].decode(content); err != nil {
			return nil, err
		}
		m.Entries, entries = append(m.Entries, &entries[0].Entry), entries[1:]
	}
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(other, m); err != nil {
		return nil, err
	}
	return m, nil
}

// decode reads an entry. It leaves any field that it does not expect to the library.
func (e *placedEntry) decode(all []byte) error {
	for b := all; len(b) > 0; {
		number, kind, size := protowire.ConsumeTag(b)
		if size < 0 {
			return errMessage
		}
		b = b[size:]
		var value uint64
		switch {
		case number == entryData && kind == protowire.BytesType:
			e.Data, size = protowire.ConsumeBytes(b)
			e.Data = e.Data[:len(e.Data):len(e.Data)]
		case number == entryTerm && kind == protowire.VarintType:
			e.term, size = protowire.ConsumeVarint(b)
			e.Term = &e.term
		case number == entryIndex && kind == protowire.VarintType:
			e.index, size = protowire.ConsumeVarint(b)
			e.Index = &e.index
		case number == entryType && kind == protowire.VarintType:
			value, size = protowire.ConsumeVarint(b)
			e.kind, e.Type = pb.EntryType(value), &e.kind //nolint:gosec // the library also keeps 32 bits
		default:
			return proto.Unmarshal(all, &e.Entry)
		}
		if size < 0 {
			return errMessage
		}
		b = b[size:]
	}
	return nil
}
