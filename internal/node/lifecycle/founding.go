package lifecycle

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"log/slog"

	"synod"
	"synod/internal/consensus/apply"
	replay "synod/internal/consensus/recovery"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// Found makes the first transaction of a service before the replica runs: the firmware can be
// slow or fail, and the replica could neither wait for it nor end with an error.
func (f *Founder) Found(ctx context.Context) (err error) {
	if f.Config.Command.Type == config.CommandStart {
		f.first, err = f.create(ctx)
		return err
	}
	if err := f.recovery.run(ctx); err != nil {
		return err
	}
	f.first, err = f.createRecovered(ctx)
	return err
}

// FirstTransaction gives the replica what found has made.
func (f *Founder) FirstTransaction() (*apply.Prepared, error) {
	first := f.first
	f.first = nil
	return first, nil
}

// putStatement writes the founding statement with its evidence. It is the node's last write
// of the first transaction, because the statement describes the other ones.
func (f *Founder) putStatement(ctx context.Context, tx *kv.Tx) error {
	s, err := f.statement(tx)
	if err != nil {
		return fmt.Errorf("make the founding statement: %w", err)
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	quote, err := f.Platform.AttestStatement(ctx, founding.ReportData(text))
	if err != nil {
		return fmt.Errorf("get evidence for the founding statement: %w: start the node again", err)
	}
	first := synod.SeqNo(1)
	if s.Previous != nil {
		first += s.Previous.Last.SeqNo
	}
	row := tables.Founding{Statement: text, Evidence: core.QuoteInfo(quote)}
	if s.Kind == founding.Recovery {
		err = f.gate.SignFounding(&row)
	}
	if err != nil {
		return fmt.Errorf("sign the founding statement: %w", err)
	}
	f.Log.Info(ctx, "Made the founding statement", slog.String("digest", founding.Digest(text)))
	return tables.PutJSON(tx, tables.Foundings, founding.RowKey(first), row)
}

// statement returns what this node says about the service that it founds. Keys, root and views
// are those that the node has computed: the host chose the ledger, and so every row.
func (f *Founder) statement(tx *kv.Tx) (*founding.Statement, error) {
	key, err := KeyIDOf(f.Service.PEM())
	if err != nil {
		return nil, err
	}
	hardware := f.Platform.Guest != nil
	s := &founding.Statement{
		Version: founding.Version, Kind: founding.Start, Node: f.ID.Node, ServiceKey: key,
		TwinsOnly: hardware, Rekeys: hardware,
	}
	if s.Ceiling, err = f.gate.SetCeiling(tx, !f.Config.Attestation.AllowVirtualNodes); err != nil {
		return nil, err
	}
	if s.Tables, err = founding.DigestsOf(tx, founding.JoinPolicyTables, f.app.AccessTables()...); err != nil {
		return nil, err
	}
	previous := f.recovery.Previous
	if previous == nil {
		return s, nil
	}
	s.Kind = founding.Recovery
	if previous.resumed {
		s.Kind = founding.Resume
	}
	if s.ShareKey, err = f.gate.ShareKey(); err != nil {
		return nil, err
	}
	if f.Platform.Evidence.Claims.SNP != nil { // twins are on this node's platform, and only AMD's chips are listed
		s.TwinChips = core.AllowedChips(tx)
		f.gate.LimitTwins(s.TwinChips)
	}
	out, root := previous.outcome, f.Tree.Root()
	s.Previous = &founding.Previous{Last: out.Last, Root: hex.EncodeToString(root[:]), ViewStarts: out.ViewStarts}
	if out.Key != nil {
		s.Previous.ServiceKey = identity.ServiceKID(out.Key)
	} else if s.Previous.ServiceKey, err = KeyIDOf(f.recovery.initial.SignedBy); err != nil { // no signature follows the snapshot
		return nil, err
	}
	if digest := f.recovery.initial.Digest; digest != [32]byte{} {
		s.Previous.Snapshot, s.Previous.SnapshotRecorded = hex.EncodeToString(digest[:]), f.gate.SnapshotRecorded(out.Last.SeqNo)
	}
	if hardware && !previous.resumed {
		s.Previous.NotAdmitted = previous.notAdmitted
		s.Previous.Links = replay.Links(tx, f.Ledger, founding.LinksMax)
	}
	s.Previous.Statements, err = founding.Earlier(tx)
	return s, err
}

// KeyIDOf returns the name of the key in a service's certificate.
func KeyIDOf(pem string) (string, error) {
	cert, err := identity.ParseCertPEM([]byte(pem))
	if err != nil {
		return "", fmt.Errorf("service certificate: %w", err)
	}
	return identity.ServiceKID(cert.PublicKey), nil
}
