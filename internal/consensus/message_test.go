package consensus

import (
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// The library and DecodeMessage accept the same bytes as the same message.
func FuzzDecodeMessage(f *testing.F) {
	many := &pb.Message{Type: pb.MsgApp.Enum(), To: new(uint64(1 << 63)), Commit: new(uint64(7)), Context: []byte("c")}
	for i := range uint64(batchMax + 3) {
		many.Entries = append(many.Entries, &pb.Entry{Term: new(uint64(2)), Index: new(i), Data: make([]byte, i%5)})
	}
	small := &pb.Message{
		Type: pb.MsgSnap.Enum(), Snapshot: &pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(3))}},
		Entries: []*pb.Entry{{}, {Type: pb.EntryConfChangeV2.Enum(), Data: []byte("abc")}},
	}
	for _, m := range []*pb.Message{many, small} {
		b, err := proto.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		for cut := range min(len(b), 24) {
			f.Add(b[:len(b)-cut])
		}
	}
	for _, odd := range []string{
		"\x3a\x04\x10\x01\x78\x05", // an entry with a field of a later version
		"\x3a\x04\x18\x01\x18\x02", // a field twice
		"\x3a\x02\x22\x7f",         // data beyond the end
		"\x3a\x02\x08\x63",         // an unknown type
		"\x3a\x02\x20\x01",         // data as a number
		"\x38\x01",                 // entries as a number
		"\x3a\x01\x00",             // field 0
	} {
		f.Add([]byte(odd))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		want := &pb.Message{}
		wantErr := proto.Unmarshal(b, want)
		got, err := DecodeMessage(b)
		if (err == nil) != (wantErr == nil) || err == nil && !proto.Equal(got, want) {
			t.Errorf("%x is read as %v, %v; want %v, %v", b, got, err, want, wantErr)
		}
	})
}
