package decisions

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"synod/client"
	"synod/internal/base/sha256hex"
	"synod/internal/managed/backup/nodefiles"
	"synod/internal/node/nodewire"
	"synod/internal/store/kv"
)

// pageTime is how long a node may take for a page. The caller's time must still suffice for the files.
const pageTime = 2 * time.Second

// Refresh is Update, but takes the transactions from a node's list of governance. That costs nothing for the transactions of
// applications. It reads the files only if that fails: the network may be stopped.
// node may be nil.
func (s *Store) Refresh(ctx context.Context, key, service string, node *client.Client, files func() (nodefiles.Source, error)) error {
	if node != nil {
		err := s.updateFromNode(ctx, key, service, node)
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
	src, err := files()
	if err != nil {
		return err
	}
	return s.Update(ctx, key, service, src)
}

func (s *Store) updateFromNode(ctx context.Context, key, service string, node *client.Client) error {
	release, err := s.lock(ctx, key)
	if err != nil {
		return err
	}
	defer release()
	service = sha256hex.Sum([]byte(service))
	for {
		complete, err := s.readPage(ctx, key, service, node)
		if errors.Is(err, errReplaced) {
			err = s.forget(ctx, key)
		}
		if err != nil || complete {
			return err
		}
	}
}

// readPage adds the next page to the index. It returns true if the node has no further one.
func (s *Store) readPage(ctx context.Context, key, service string, node *client.Client) (complete bool, _ error) {
	c, err := s.cursor(ctx, key)
	if err != nil {
		return false, err
	}
	after := c.id.SeqNo
	if c.first > 1 { // the index is from a node that lacked its first files, and is replaced if this one has them
		after = 0
	}
	limited, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()
	var page nodewire.GovernancePage
	_, err = node.Get(limited, fmt.Sprint("/node/governance?after=", after), &page)
	switch {
	case err != nil:
		return false, err
	case c.first > 1:
		return false, errReplaced
	case after > 0 && page.After == nil && c.service != service:
		return false, errReplaced // a recovery has dropped the entry
	case after > 0 && page.After == nil:
		return true, nil // the node is behind
	case after > 0 && (page.After.TxID != c.id || !bytes.Equal(page.After.WriteSetDigest, c.digest)):
		return false, errReplaced
	case page.UpTo == nil && page.Complete:
		return true, nil
	case page.UpTo == nil || page.UpTo.TxID.SeqNo <= after:
		return false, errors.New("the node's list of governance does not advance")
	}
	r := &indexer{store: s, ctx: context.WithoutCancel(ctx), key: key, cursor: c, service: service}
	defer r.abort()
	r.cursor.first = 1
	for _, tx := range page.Transactions {
		r.waiting = append(r.waiting, entry{tx.TxID, mapsOf(tx)})
	}
	err = r.reach(page.UpTo.TxID, page.UpTo.WriteSetDigest)
	if err == nil {
		err = r.commit()
	}
	return page.Complete, err
}

func mapsOf(tx nodewire.GovernanceTransaction) []kv.MapWrites {
	maps := make([]kv.MapWrites, len(tx.Tables))
	for i, table := range tx.Tables {
		maps[i] = kv.MapWrites{Name: string(table.Name), Removes: table.Deleted}
		for _, row := range table.Written {
			maps[i].Writes = append(maps[i].Writes, kv.Write{Key: row.Key, Value: row.Value})
		}
	}
	return maps
}
