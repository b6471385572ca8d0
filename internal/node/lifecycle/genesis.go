package lifecycle

import (
	"context"
	"encoding/json"
	"fmt"

	"synod"
	"synod/app"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/identity"
	"synod/internal/node/config"
	"synod/internal/node/core"
	"synod/internal/node/custody"
	"synod/internal/node/membership"
	"synod/internal/script/js"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
)

// Founder makes the first transaction of a new or a recovered service. Start and the replica
// goroutine use it, one after the other.
type Founder struct {
	FounderDeps
	gate       *custody.Gate
	app        *app.App // nil: the JavaScript application that members deploy
	membership *membership.Keeper
	recovery   *PublicRecovery

	genesis *Genesis        // read at start; nil once the service is created
	first   *apply.Prepared // made by found; nil once the replica has it
}

// FounderDeps has what the Founder uses of its node. All fields are required.
type FounderDeps struct {
	Config    *config.Config
	Log       core.Logger
	ID        *core.Identity
	Service   *custody.Service
	Platform  *core.Platform
	Listeners *core.Listeners
	Store     *kv.Store
	Tree      *tree.Tree
	Ledger    *ledger.Log
}

// NewFounder returns the part that makes the first transaction. genesis is nil unless the node starts a service.
func NewFounder(gate *custody.Gate, genesis *Genesis, app *app.App, membership *membership.Keeper, recovery *PublicRecovery, deps FounderDeps) *Founder {
	return &Founder{FounderDeps: deps, gate: gate, genesis: genesis, app: app, membership: membership, recovery: recovery}
}

// create makes the first transaction of a new service: its identity, its
// members, its constitution, and this node as a trusted one
// (CCF: src/node/rpc/node_frontend.h, /node/create).
func (f *Founder) create(ctx context.Context) (*apply.Prepared, error) {
	tx := f.Store.Begin()
	for _, write := range []func(*kv.Tx) error{f.createService, f.genesis.createMembers, f.createNode, func(tx *kv.Tx) error { return f.putStatement(ctx, tx) }} {
		if err := write(tx); err != nil {
			tx.Release()
			return nil, err
		}
	}
	claims, err := f.applicationClaims(tx)
	if err != nil {
		tx.Release()
		return nil, err
	}
	f.genesis = nil
	return apply.Prepare(tx, claims), nil
}

// applicationClaims is what the application claims of the first transaction.
func (f *Founder) applicationClaims(tx *kv.Tx) ([32]byte, error) {
	if f.app == nil {
		return [32]byte{}, nil
	}
	claims, err := f.app.GenesisClaim(tx)
	if err != nil {
		return claims, fmt.Errorf("claims of the first transaction: %w", err)
	}
	return claims, nil
}

// Genesis is what the files that a Start configuration names say, read and
// checked before anything is written: a service must not fail half-made.
type Genesis struct {
	start        *config.Start
	serviceData  json.RawMessage
	constitution string
	threshold    int
	members      []genesisMember
}

type genesisMember struct {
	config.Member
	id synod.MemberID
}

// ReadGenesis reads and checks the files of a Start configuration.
func ReadGenesis(cfg *config.Config) (*Genesis, error) {
	start := &cfg.Command.Start
	g := &Genesis{start: start}
	var err error
	if g.serviceData, err = cfg.ReadServiceData(); err != nil {
		return nil, err
	}
	if _, err := cfg.ReadNodeData(); err != nil {
		return nil, err
	}
	if g.constitution, err = start.ReadConstitution(); err != nil {
		return nil, err
	}
	if g.threshold, err = start.RecoveryThreshold(); err != nil {
		return nil, err
	}
	members, err := start.ReadMembers()
	if err != nil {
		return nil, err
	}
	seen := map[synod.MemberID]bool{}
	for i, m := range members {
		cert, err := identity.ParseCertPEM(m.Certificate)
		if err != nil {
			return nil, fmt.Errorf("command.start.members[%d]: %w", i, err)
		}
		id := identity.MemberIDOf(cert.Raw)
		if seen[id] {
			return nil, fmt.Errorf("command.start.members[%d]: the certificate is listed twice", i)
		}
		seen[id] = true
		if m.EncryptionKey != nil {
			if err := custody.CheckEncryptionKey(m.EncryptionKey); err != nil {
				return nil, fmt.Errorf("command.start.members[%d]: %w", i, err)
			}
		}
		g.members = append(g.members, genesisMember{m, id})
	}
	return g, nil
}

// CheckConstitution refuses to start a service in which no proposal could ever be
// made. Its text may read the tables that the first transaction writes.
func (g *Genesis) CheckConstitution(engine *js.Engine) error {
	tx := kv.New().Begin()
	defer tx.Release()
	if err := g.createMembers(tx); err != nil {
		return err
	}
	if err := g.createSettings(tx, ""); err != nil {
		return err
	}
	if err := engine.CheckConstitution(context.Background(), g.constitution, tx, js.DefaultLimits()); err != nil {
		return fmt.Errorf("command.start.constitution_files: the constitution cannot be evaluated, so no proposal could ever be made: %w", err)
	}
	return nil
}

func (f *Founder) createService(tx *kv.Tx) error {
	return f.genesis.createSettings(tx, f.Service.PEM())
}

// createSettings writes what a service is, with its certificate.
func (g *Genesis) createSettings(tx *kv.Tx, cert string) error {
	created := synod.TxID{View: 2, SeqNo: 1}
	sc := g.start.ServiceConfiguration
	for _, row := range []struct {
		table string
		value any
	}{
		{tables.Service, tables.ServiceInfo{
			Cert: cert, CurrentServiceCreateTxID: &created, RecoveryCount: new(uint64(0)),
			ServiceData: g.serviceData, Status: tables.ServiceOpening,
		}},
		{tables.ServiceConfiguration, tables.ServiceConfig{
			Consensus:                             "CFT",
			MaximumNodeCertificateValidityDays:    new(uint64(sc.MaximumNodeValidityDays)),    //nolint:gosec // the configuration demands at least 1
			MaximumServiceCertificateValidityDays: new(uint64(sc.MaximumServiceValidityDays)), //nolint:gosec // the configuration demands at least 1
			RecentCOSEProposalsWindowSize:         new(uint64(sc.RecentProposalsWindow)),      //nolint:gosec // the configuration demands at least 1
			RecoveryThreshold:                     uint64(g.threshold),                        //nolint:gosec // the configuration refuses negative values
		}},
		{tables.Constitution, g.constitution},
	} {
		if err := tables.PutJSON(tx, row.table, tables.UnitKey(), row.value); err != nil {
			return err
		}
	}
	return nil
}

func (g *Genesis) createMembers(tx *kv.Tx) error {
	for _, m := range g.members {
		key := []byte(m.id)
		tx.Put(tables.MemberCerts, key, m.Certificate)
		info := tables.MemberInfo{MemberData: m.Data, Status: tables.MemberAccepted}
		if m.EncryptionKey != nil {
			tx.Put(tables.MemberEncryptionKeys, key, m.EncryptionKey)
			info.RecoveryRole = tables.RecoveryRole(m.RecoveryRole)
		}
		if err := tables.PutJSON(tx, tables.Members, key, info); err != nil {
			return err
		}
		if err := tables.PutJSON(tx, tables.MemberAcks, key, tables.MemberAck{}); err != nil {
			return err
		}
	}
	return nil
}

func (f *Founder) createNode(tx *kv.Tx) error {
	info, err := f.Listeners.NodeInfo(f.ID, f.Platform)
	if err != nil {
		return err
	}
	info.Status = tables.NodeTrusted
	if f.recovery.Previous != nil && f.recovery.Previous.resumed {
		info.NodeData, err = f.recovery.Previous.withFormerVoters(tx, info.NodeData)
		if err != nil {
			return err
		}
	}
	key := []byte(f.ID.Node)
	if err := tables.PutJSON(tx, tables.Nodes, key, info); err != nil {
		return err
	}
	row, err := f.membership.FoundingRow(tx)
	if err != nil {
		return err
	}
	if err := tables.PutJSON(tx, tables.Raft, tables.UnitKey(), row); err != nil {
		return err
	}
	self, err := identity.ParseCertPEM([]byte(f.ID.SelfSigned()))
	if err != nil {
		return err
	}
	endorsed, err := f.gate.Certify(tx, f.ID.CSR, self.NotBefore, int(f.Config.NodeCertificate.InitialValidityDays))
	if err != nil {
		return fmt.Errorf("endorse the node's certificate: %w", err)
	}
	tx.Put(tables.NodeEndorsedCertificates, key, []byte(endorsed))
	if f.recovery.Previous != nil && f.recovery.Previous.addsNoCode {
		return nil // see checkResume
	}
	return core.AllowSelf(tx, &f.Platform.Evidence.Claims, f.recovery.Previous != nil)
}
