package propdiff

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"slices"
	"sort"

	"synod"
	"synod/app"
	"synod/client"
	"synod/internal/govwire"
	"synod/internal/govwire/displayname"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
	"synod/internal/store/userkeys"
	"synod/internal/trust/evidence"
	"synod/internal/verify/ledgercheck"
)

// State is a copy of a service's governance tables.
type State struct {
	store *kv.Store
	node  *client.Client // nil unless the copy is from FromNode
	// Partial reports that the copy comes from the responses of a running service. Then
	// tables that /gov does not show are empty, and rows of nodes lack some fields.
	Partial bool
	// Ledger is the result of checking the files, for a copy from FromLedger.
	Ledger *ledgercheck.Report
	// Trusted is the fingerprint of the key that vouches for the tables, or nil. The caller of FromService sets it.
	Trusted *string
}

// Last returns the last transaction of a copy from FromLedger.
func (s *State) Last() synod.TxID { return s.store.Tip() }

// FromLedger reads the tables from the signed entries of a service's ledger files. Of pruned files, it reads none of the
// application's tables.
func FromLedger(ctx context.Context, checker ledgercheck.Checker, dirs ...string) (*State, error) {
	s := &State{store: kv.New()}
	visit := func(e ledgercheck.Entry) error {
		maps, err := kv.DecodeDomain(e.PublicMaps, true)
		if err != nil {
			return err
		}
		if e.OfPrunedLedger() { // an old row of the application could make a write look like no change
			maps = slices.DeleteFunc(maps, func(m kv.MapWrites) bool { return !tables.IsKept(m.Name) })
		}
		if e.IsSignature() {
			defer s.store.Compact(e.TxID.SeqNo)
		}
		return s.store.Commit(&kv.WriteSet{Maps: maps}, e.TxID)
	}
	var err error
	if s.Ledger, err = checker(ctx, ledgercheck.Options{Visit: visit}, dirs...); err != nil {
		return nil, err
	}
	s.Trusted = s.Ledger.Trusted
	return s, nil
}

// Names returns the names of members, users and readers by ID.
func (s *State) Names() map[string]string {
	tx := s.store.Begin()
	defer tx.Release()
	names := map[string]string{}
	for _, kind := range []struct{ certs, info string }{{tables.MemberCerts, tables.Members}, {tables.UserCerts, tables.Users}} {
		tx.ForEach(kind.certs, func(id, cert []byte) bool {
			var info struct {
				Member any `json:"member_data"`
				User   any `json:"user_data"`
			}
			if value, ok := tx.Get(kind.info, id); ok {
				_ = json.Unmarshal(value, &info) // without data, the certificate has the name
			}
			if info.Member == nil {
				info.Member = info.User
			}
			names[string(id)] = displayname.Of(info.Member, string(cert))
			return true
		})
	}
	tx.ForEach(tables.NodeReaders, func(id, _ []byte) bool {
		names[string(id)] = fmt.Sprintf("%.8s, a reader", id)
		return true
	})
	return names
}

// Reader fetches the document at a path below /gov from a service. It stores the document
// in a *[]byte unchanged, and decodes it as JSON into any other type.
type Reader func(ctx context.Context, path string, out any) error

// FromService fetches the tables that a service shows.
func FromService(ctx context.Context, read Reader) (*State, error) {
	s := &State{store: kv.New(), Partial: true}
	c := &copier{ctx: ctx, read: read, rows: map[string]map[string][]byte{}}
	for _, step := range []func() error{c.service, c.members, c.users, c.nodes, c.machines, c.script, c.tokens, c.seats} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	ws := &kv.WriteSet{}
	for name, rows := range c.rows {
		m := kv.MapWrites{Name: name}
		for key, value := range rows {
			m.Writes = append(m.Writes, kv.Write{Key: []byte(key), Value: value})
		}
		ws.Maps = append(ws.Maps, m)
	}
	sort.Slice(ws.Maps, func(i, j int) bool { return ws.Maps[i].Name < ws.Maps[j].Name })
	return s, s.store.Commit(ws, synod.TxID{View: 1, SeqNo: 1})
}

// copier collects rows from the responses of a service.
type copier struct {
	ctx  context.Context
	read Reader
	rows map[string]map[string][]byte
}

func (c *copier) raw(table, key string, value []byte) {
	if c.rows[table] == nil {
		c.rows[table] = map[string][]byte{}
	}
	c.rows[table][key] = value
}

func (c *copier) json(table, key string, v any) error {
	row, err := app.MarshalJSON(v) // it escapes no HTML, like the rows that a constitution writes
	if err != nil {
		return fmt.Errorf("row of %s: %w", table, err)
	}
	c.raw(table, key, row)
	return nil
}

func (c *copier) service() error {
	var text []byte
	if err := c.read(c.ctx, govwire.ResourceConstitution, &text); err != nil {
		return err
	}
	unit := string(tables.UnitKey())
	if err := c.json(tables.Constitution, unit, string(text)); err != nil {
		return err
	}
	info, err := govwire.ReadInfo(c.ctx, c.read)
	if err != nil {
		return err
	}
	if err := c.json(tables.Service, unit, tables.ServiceInfo{
		Cert: info.Certificate, Status: info.Status, RecoveryCount: info.RecoveryCount, ServiceData: info.Data,
	}); err != nil {
		return err
	}
	if info.COSEOnly != nil {
		if err := c.json(tables.LedgerSignatures, unit, tables.SignatureChoice{COSEOnly: info.COSEOnly.Chosen}); err != nil {
			return err
		}
	}
	conf := info.Settings()
	return c.json(tables.ServiceConfiguration, unit, tables.ServiceConfig{
		RecoveryThreshold:                     uint64(conf.Threshold),
		MaximumNodeCertificateValidityDays:    conf.NodeCertificateDays,
		MaximumServiceCertificateValidityDays: conf.ServiceCertificateDays,
		RecentCOSEProposalsWindowSize:         conf.RecentProposals,
	})
}

// machines copies the rows that restrict where nodes run. Their actions replace all rows, so a
// preview without them would not show what a proposal gives up. It also copies the code of the
// platforms that CCF does not have.
func (c *copier) machines() error {
	var policy struct {
		SNP struct {
			Chips []string        `json:"chipIds"`
			Flags map[string]bool `json:"platformFlags"`
		} `json:"snp"`
		TDX, AzureCVM struct {
			HostData, Measurements []string
			Minimum                json.RawMessage `json:"minimumTcbEvaluationDataNumber"`
			GracePeriod            json.RawMessage
		}
	}
	if err := c.read(c.ctx, govwire.ResourceJoinPolicy, &policy); err != nil {
		return err
	}
	for table, keys := range map[string][]string{
		tables.SNPChips:    policy.SNP.Chips,
		tables.TDXHostData: policy.TDX.HostData, tables.TDXMeasurements: policy.TDX.Measurements,
		tables.AzureCVMHostData: policy.AzureCVM.HostData, tables.AzureCVMMeasurements: policy.AzureCVM.Measurements,
	} {
		for _, key := range keys {
			if err := c.json(table, key, tables.AllowedToJoin); err != nil {
				return err
			}
		}
	}
	if minimum := policy.TDX.Minimum; minimum != nil {
		c.raw(tables.TDXMinimumTCB, string(tables.UnitKey()), minimum)
	}
	grace := policy.TDX.GracePeriod
	if grace != nil {
		c.raw(tables.TDXGracePeriod, string(tables.UnitKey()), grace)
	}
	for name, value := range policy.SNP.Flags {
		if err := c.json(tables.SNPPlatformFlags, name, value); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) members() error {
	members, err := govwire.ReadMembers(c.ctx, c.read)
	if err != nil {
		return err
	}
	for _, m := range members {
		id := string(m.ID)
		c.raw(tables.MemberCerts, id, []byte(m.Certificate))
		if m.EncryptionKey != "" {
			c.raw(tables.MemberEncryptionKeys, id, []byte(m.EncryptionKey))
		} else {
			m.Role = "" // the API reports NonParticipant, but the row has no role
		}
		if err := c.json(tables.Members, id, tables.MemberInfo{MemberData: m.Data, RecoveryRole: m.Role, Status: m.Status}); err != nil {
			return err
		}
	}
	return nil
}

func (c *copier) users() error {
	users, err := govwire.ReadUsers(c.ctx, c.read)
	if err != nil {
		return err
	}
	for _, u := range users {
		c.raw(tables.UserCerts, u.ID, []byte(u.Certificate))
		fingerprints := userkeys.Fingerprints([]byte(u.Certificate))
		if len(fingerprints) > 0 && fingerprints[0] != u.ID {
			for _, fingerprint := range append(fingerprints, u.ID) {
				c.raw(tables.UserIDs, fingerprint, []byte(u.ID))
			}
		}
		if len(u.Data) > 0 && string(u.Data) != "null" {
			c.raw(tables.Users, u.ID, u.Data)
		}
	}
	return nil
}

func (c *copier) nodes() error {
	var list struct {
		Value []struct {
			ID     string          `json:"nodeId"`
			Status string          `json:"status"`
			Data   json.RawMessage `json:"nodeData"`
			Reader bool            `json:"reader"`
			Left   bool            `json:"retiredCommitted"`
		} `json:"value"`
	}
	if err := c.read(c.ctx, "service/nodes", &list); err != nil {
		return err
	}
	for _, n := range list.Value {
		// The constitution renews only the certificates of nodes that have a request, which /gov does not show.
		row := map[string]any{"status": n.Status, "certificate_signing_request": ""}
		if len(n.Data) > 0 && string(n.Data) != "null" {
			row["node_data"] = n.Data
		}
		if n.Left {
			row["retired_committed"] = true
		}
		if n.Reader {
			c.raw(tables.NodeReaders, n.ID, []byte("true"))
		}
		if err := c.json(tables.Nodes, n.ID, row); err != nil {
			return err
		}
	}
	return nil
}

// script copies the application's endpoints and modules.
func (c *copier) script() error {
	d, err := evidence.FetchDeployed(c.ctx, c.read)
	if err != nil {
		return err
	}
	for key, properties := range d.Rows() {
		if err := c.json(tables.Endpoints, key, properties); err != nil {
			return err
		}
	}
	for name, source := range d.Modules {
		c.raw(tables.Modules, name, []byte(source))
	}
	return nil
}

// tokens copies issuers, their keys and the CA bundles.
func (c *copier) tokens() error {
	trust, err := govwire.ReadTokens(c.ctx, c.read)
	if err != nil {
		return err
	}
	for name, text := range trust.CACertBundles {
		if err := c.json(tables.CACertBundles, name, text); err != nil {
			return err
		}
	}
	for issuer, meta := range trust.Issuers {
		row := map[string]any{"auto_refresh": meta.AutoRefresh}
		if meta.Audiences != nil {
			row["audiences"] = meta.Audiences
		}
		if meta.CACertBundleName != "" {
			row["ca_cert_bundle_name"] = meta.CACertBundleName
		}
		if err := c.json(tables.JWTIssuers, issuer, row); err != nil {
			return err
		}
	}
	for kid, keys := range trust.Keys {
		rows := []map[string]any{}
		for _, k := range keys {
			row := map[string]any{"issuer": k.Issuer}
			if block, _ := pem.Decode([]byte(k.PublicKey)); block != nil {
				row["public_key"] = base64.StdEncoding.EncodeToString(block.Bytes)
			}
			if k.Constraint != nil {
				row["constraint"] = *k.Constraint
			}
			rows = append(rows, row)
		}
		if err := c.json(tables.JWTSigningKeys, kid, rows); err != nil {
			return err
		}
	}
	return nil
}
