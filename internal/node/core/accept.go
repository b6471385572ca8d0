package core

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"synod"
	"synod/internal/consensus"
	"synod/internal/node/custody"
	"synod/internal/store/check"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// checkWrites returns an error if the service could not continue after a transaction that
// is about to be ordered; see check.Accepts. It also checks the encryption keys of members
// and nodes, because shares and ledger secrets are encrypted with them. One unusable key
// would make every rekey fail. It could also prevent the last recovery member from becoming
// active again.
func checkWrites(store *kv.Store, ws *kv.WriteSet) error {
	if err := check.Accepts(store, ws); err != nil {
		return err
	}
	for i := range ws.Maps {
		found := custody.CheckEncryptionKey
		switch ws.Maps[i].Name {
		case tables.MemberEncryptionKeys:
		case tables.Nodes:
			found = usableNodeKey
			if err := errors.Join(ownNames(store, ws.Maps[i].Writes), ownAddresses(store, ws.Maps[i].Writes), keepsAVoter(store, &ws.Maps[i])); err != nil {
				return err
			}
		default:
			continue
		}
		for _, w := range ws.Maps[i].Writes {
			if err := found(w.Value); err != nil {
				return fmt.Errorf("map %s: the encryption key of %q cannot be used: %w", ws.Maps[i].Name, w.Key, err)
			}
		}
	}
	return nil
}

// ownNames refuses to add or trust a node that has the raft name of another one, which may wait or have
// left. Raft could not drop one without the other, so a removed node would get later secrets, or vote.
func ownNames(store *kv.Store, changes []kv.Write) error {
	before := store.Begin()
	defer before.Release()
	fresh := map[uint64]string{}
	for _, w := range changes {
		var is tables.NodeInfo
		was, known := Readable[tables.NodeInfo](before, tables.Nodes, string(w.Key))
		begins := json.Unmarshal(w.Value, &is) == nil && custody.GetsSecrets(&is) && !custody.GetsSecrets(&was)
		if name, err := consensus.RaftID(synod.NodeID(w.Key)); err == nil && (!known || begins) {
			fresh[name] = string(w.Key)
		}
	}
	if len(fresh) == 0 {
		return nil
	}
	raft, _, err := tables.GetJSON[tables.RaftConfig](before, tables.Raft, tables.UnitKey())
	if err != nil {
		return err
	}
	all := slices.Collect(maps.Keys(raft.Nodes))
	before.ForEach(tables.Nodes, func(id, _ []byte) bool {
		all = append(all, synod.NodeID(id))
		return true
	})
	for _, w := range changes {
		all = append(all, synod.NodeID(w.Key))
	}
	for _, other := range all {
		name, err := consensus.RaftID(other)
		if id, ok := fresh[name]; err == nil && ok && id != string(other) {
			return fmt.Errorf("the ID of node %s has the same first bytes as that of node %s: start a new node", id, string(other))
		}
	}
	return nil
}

// ownAddresses refuses to trust a node that has the address of another trusted node,
// because messages for one would reach the other. Nodes that are not trusted yet can have
// the same address.
func ownAddresses(store *kv.Store, changes []kv.Write) error {
	before := store.Begin()
	defer before.Release()
	changed, fresh := map[string]bool{}, map[string]string{} // by node and by address
	for _, w := range changes {
		changed[string(w.Key)] = true
		var was, is tables.NodeInfo
		row, _ := before.Get(tables.Nodes, w.Key)
		if json.Unmarshal(row, &was) != nil || json.Unmarshal(w.Value, &is) != nil ||
			was.Status != tables.NodePending || is.Status != tables.NodeTrusted {
			continue
		}
		address := is.NodeToNodeInterface.PublishedAddress
		if other, taken := fresh[address]; taken {
			return sameAddress(address, string(w.Key), other)
		}
		fresh[address] = string(w.Key)
	}
	if len(fresh) == 0 {
		return nil
	}
	var clash error
	err := tables.EachJSON(before, tables.Nodes, func(id string, info tables.NodeInfo) bool {
		address := info.NodeToNodeInterface.PublishedAddress
		if node, taken := fresh[address]; taken && info.Status == tables.NodeTrusted && !changed[id] {
			clash = sameAddress(address, node, id)
		}
		return clash == nil
	})
	return errors.Join(err, clash)
}

func sameAddress(address, node, other string) error {
	return fmt.Errorf("node %s has the same address %s as node %s: remove one of the nodes first", node, address, other)
}

// usableNodeKey accepts any key for a node that leaves the service.
func usableNodeKey(row []byte) error {
	var info tables.NodeInfo
	known := json.Unmarshal(row, &info) == nil
	if !known || info.Status != tables.NodePending && info.Status != tables.NodeTrusted {
		return nil
	}
	return custody.CheckEncryptionKey([]byte(info.EncryptionPubKey))
}
