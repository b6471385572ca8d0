package hostile

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"synod"
	"synod/constitutions"
	"synod/internal/consensus/apply"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/identity"
	"synod/internal/lab/testkit"
	"synod/internal/store/kv"
	"synod/internal/store/ledger"
	"synod/internal/store/secrets"
	"synod/internal/store/snapshot"
	"synod/internal/store/tables"
	"synod/internal/store/tree"
	"synod/receipt"
)

// book is a ledger from its first entry on.
type book []*ledger.Entry

type file struct {
	name    string
	content []byte
}

// disk is a copy of a node's files. Nobody changes it.
type disk struct {
	ledger            book
	snapshots, sealed []file
	cert              string
	// bent is set if the host has changed tables in this state. Only the oracle knows that.
	bent bool
	// genuine has the entries that a forgery has replaced, at their places.
	genuine book
	// exposed is that of the node, if that was surely set before it sealed.
	exposed bool
}

func filesIn(dir, pattern string) (list []file) {
	for _, name := range testkit.Must(fs.Glob(os.DirFS(dir), pattern)) {
		if b, err := fs.ReadFile(os.DirFS(dir), name); err == nil {
			list = append(list, file{name, b})
		}
	}
	return list
}

func entriesIn(chunk []byte, name ledger.Name) (list []*ledger.Entry) {
	scanner, err := ledger.NewScanner(bytes.NewReader(chunk), int64(len(chunk)), name.Start)
	for err == nil {
		var e *ledger.Entry
		if e, err = scanner.Next(); err == nil {
			list = append(list, e)
		}
	}
	return list
}

// ledgerOf reads the files of a service's first node, up to its commit.
func (w *world) ledgerOf(p *process) (b book, err error) {
	committed := p.Replica().Committed().SeqNo
	err = w.surely(p, func() bool { // the node may rename a file meanwhile
		found := map[synod.SeqNo]*ledger.Entry{}
		for _, e := range p.from.ledger { // it drops those before its snapshot
			found[e.TxID.SeqNo] = e
		}
		for _, f := range filesIn(p.path("ledger"), "*") {
			if name, ok := ledger.ParseName(f.name); ok && !name.Ignored {
				for _, e := range entriesIn(f.content, name) {
					found[e.TxID.SeqNo] = e
				}
			}
		}
		b = nil
		for seqno := synod.SeqNo(1); seqno <= committed; seqno++ {
			b = append(b, found[seqno])
		}
		return !slices.Contains(b, nil)
	})
	return b, err
}

// copyDisk keeps the files of a service's first node.
func (w *world) copyDisk(p *process) error {
	d := &disk{sealed: filesIn(p.path("sealed"), "*.json"), snapshots: filesIn(p.path("snapshots"), "*.committed"), cert: p.ServiceCertificate(), bent: p.from.bent}
	var err error
	if d.ledger, err = w.ledgerOf(p); err == nil && len(d.ledger) > 0 {
		w.disks = append(w.disks, d)
	}
	return err
}

func (b book) last() *ledger.Entry { return b[len(b)-1] }

// signed returns the ledger up to its last signature.
func (b book) signed() book {
	for len(b) > 0 && !b.last().IsSignature() {
		b = b[:len(b)-1]
	}
	return b
}

// readable returns the ledger up to the last entry whose secret the host knows.
func (k *knowledge) readable(b book) book {
	for len(b) > 0 && k.secretOf(b.last()) == nil {
		b = b[:len(b)-1]
	}
	return b
}

func (b book) chunk() []byte {
	chunk := make([]byte, 8) // no table of positions
	for _, e := range b {
		chunk = append(chunk, e.Raw...)
	}
	return chunk
}

func writesOf(e *ledger.Entry) *kv.WriteSet {
	return &kv.WriteSet{Maps: testkit.Must(kv.DecodeDomain(e.PublicMaps, true))}
}

// state returns the public tables at the end.
func (b book) state() *kv.Store {
	store := kv.New()
	for _, e := range b {
		check(store.Commit(writesOf(e), e.TxID))
	}
	return store
}

func unitRow[T any](tx tables.Reader, table string) T {
	row, _, err := tables.GetJSON[T](tx, table, tables.UnitKey())
	check(err)
	return row
}

// edits are the changes that the host makes to tables.
type edits struct {
	Code   bool // all machines may join
	Rules  bool // the operator passes everything alone, and can write any row
	Shares bool // the operator member's share opens the forger's secret; members keep the shares that they have
	Node   bool // the stowaway is a trusted node
}

func hostsConstitution() string {
	return constitutions.Sandbox() + putSource
}

const putSource = `
actions.set("put", new Action(() => {}, (args) => ccf.kv[args.table].set(ccf.strToBuf(args.key), ccf.strToBuf(args.value))));`

// forger continues a ledger with the keys that the host has.
type forger struct {
	w       *world
	ledger  book
	genuine book // the ledger that it imitates; its entries give the views
	secret  *secrets.Secret
	key     *ecdsa.PrivateKey
	cert    string
	store   *kv.Store
	machine *apply.Machine
}

// newForger begins after the first entries of a ledger. It uses the true secret and the key of cert
// if the host has them, and otherwise its own.
func (w *world) newForger(genuine book, entries int, cert string) *forger {
	f := &forger{w: w, cert: cert, ledger: slices.Clone(genuine[:entries]), genuine: genuine}
	if f.secret = w.host.secretOf(genuine[min(entries, len(genuine)-1)]); f.secret == nil {
		f.secret = testkit.Must(secrets.NewSecret())
		w.host.read(bytesOf(f.secret))
	}
	leaves := tree.NewTree()
	for _, e := range f.ledger {
		leaves.Append(e.Leaf())
	}
	leaves.Flush(leaves.Last()) // or its signatures get large
	f.store = f.ledger.state()
	f.machine = apply.New(f.store, leaves, f.chain(), 1<<30)
	f.machine.Begin(f.next().SeqNo - 1)
	if f.key = w.host.keyOf(f.cert); f.key == nil {
		f.key = testkit.Must(identity.NewKey(identity.Secp256r1))
		f.cert = identity.CertPEM(testkit.Must(identity.SelfSigned(f.key, identity.SelfSignedRequest{Subject: "CN=host", NotBefore: time.Now().Add(-time.Hour), Days: 2})))
		w.host.learnKey(f.key)
	}
	return f
}

func (f *forger) chain() *secrets.Chain {
	chain := secrets.NewChain()
	chain.Set(1, f.secret)
	return chain
}

func (f *forger) next() synod.TxID {
	id := synod.TxID{View: f.genuine[min(len(f.ledger), len(f.genuine)-1)].TxID.View, SeqNo: 1}
	if len(f.ledger) > 0 {
		id.SeqNo += f.ledger.last().TxID.SeqNo
	}
	return id
}

func (f *forger) write(claims [32]byte, change func(*kv.Tx)) {
	tx := f.store.Begin()
	change(tx)
	f.ledger = append(f.ledger, testkit.Must(ledger.ParseEntry(testkit.Must(f.machine.Order(apply.Prepare(tx, claims), f.next())))))
}

// fill adds transactions until the ledger has a length.
func (f *forger) fill(entries int) {
	for len(f.ledger) < entries {
		f.write([32]byte{}, func(tx *kv.Tx) { tx.Put("public:filler", []byte("k"), []byte("v")) })
	}
}

func (f *forger) sign() {
	id := f.next()
	f.signRoot(f.machine.Tree.Root(), testkit.Must(f.machine.Tree.Serialise(id.SeqNo-1)))
	f.machine.Commit(id.SeqNo)
}

// signRoot adds a signature. If it can, it gives it the size of the entry that it replaces.
func (f *forger) signRoot(root [32]byte, leaves []byte) {
	id := f.next()
	signer := tree.Signer{ServiceKey: f.key, ServiceKID: identity.ServiceKID(&f.key.PublicKey), Now: time.Now, COSEOnly: func() bool { return true }}
	ws := testkit.Must(signer.Sign(id, root, leaves)).WriteSet
	if at := len(f.ledger); at < len(f.genuine) {
		size := ledger.PublicAt + len(kv.AppendDomain(ledger.AppendPublicHeader(nil, id.SeqNo, root, root), ws, true))
		row := &ws.Maps[0].Writes[0]
		row.Value = append(row.Value, bytes.Repeat([]byte(" "), max(len(f.genuine[at].Raw)-size, 0))...)
	}
	f.ledger = append(f.ledger, testkit.Must(ledger.ParseEntry(testkit.Must(f.machine.OrderSignature(ws, id)))))
}

// edit returns a change of the tables. It also makes them name the forger's key.
func (f *forger) edit(e edits) func(*kv.Tx) {
	return func(tx *kv.Tx) {
		put := func(table string, key []byte, row any) { check(tables.PutJSON(tx, table, key, row)) }
		tx.Put("public:filler", []byte("k"), []byte("v"))
		if info := unitRow[tables.ServiceInfo](tx, tables.Service); keyID(info.Cert) != keyID(f.cert) {
			info.Cert, info.Status = f.cert, tables.ServiceRecovering
			put(tables.Service, tables.UnitKey(), info)
		}
		if e.Code {
			f.w.allowAll(put)
			put(tables.VirtualMeasurements, []byte(attest.VirtualMeasurement), tables.AllowedToJoin)
			tx.Put(tables.VirtualHostData, []byte(f.w.virtual), tables.UnitKey())
		}
		if e.Rules {
			put(tables.Constitution, tables.UnitKey(), hostsConstitution())
		}
		if row := unitRow[tables.RecoveryShares](f.genuine.state().Begin(), tables.Shares); e.Shares && row.EncryptedShares != nil {
			wrapping := testkit.Must(secrets.NewWrappingKeyOn(false, "", 1, 1))
			row.WrappedLatestLedgerSecret = wrapping.Wrap(f.secret)
			row.EncryptedShares[f.w.operator.signer.ID()] = testkit.Must(secrets.EncryptToMember([]byte(f.w.operator.encryption), wrapping.Full.Bytes()))
			put(tables.Shares, tables.UnitKey(), row)
		}
		if e.Node {
			put(tables.Nodes, []byte(f.w.stowaway.id), f.w.stowaway.row)
		}
	}
}

// courier returns a certificate of the forger's service, for the host's key.
func (f *forger) courier() tls.Certificate {
	a := f.w.courier
	cert := testkit.Must(identity.Endorse(a.row.CertificateSigningRequest, f.key, testkit.Must(identity.ParseCertPEM([]byte(f.cert))), time.Now().Add(-time.Hour), 2))
	return tls.Certificate{Certificate: [][]byte{testkit.Must(identity.ParseCertPEM([]byte(cert))).Raw}, PrivateKey: a.key}
}

// snapshot returns a snapshot of the last entry, a signature, with edits that the ledger lacks. It
// adds the entries that record the snapshot.
func (f *forger) snapshot(e edits) file {
	return f.snapshotWith(func(tx *kv.Tx) {
		f.edit(e)(tx)
		// A recovery refuses tables in which the key has certified no node.
		tx.Put(tables.NodeEndorsedCertificates, []byte(f.w.courier.id), []byte(identity.CertPEM(f.courier().Certificate[0])))
	})
}

func (f *forger) snapshotWith(change func(*kv.Tx)) file {
	last := f.ledger.last()
	store := f.ledger[:len(f.ledger)-1].state()
	tx := store.Begin()
	tx.Apply(writesOf(last))
	change(tx)
	check(store.Commit(tx.WriteSet(), last.TxID))
	var views []synod.SeqNo
	for _, entry := range f.ledger {
		for synod.View(len(views)) < entry.TxID.View {
			views = append(views, entry.TxID.SeqNo)
		}
	}
	dir := testkit.Must(os.MkdirTemp(f.w.dir, "forged"))
	pending := testkit.Must(testkit.Must(snapshot.OpenDir(snapshot.Config{Main: dir})).Write(context.Background(), snapshot.State{Tx: store.Begin(), Leaf: last.Leaf(), ViewStarts: views, Secrets: f.chain()}))

	id := f.next()
	f.write(pending.Digest, func(tx *kv.Tx) { tx.Apply(testkit.Must(pending.Record())) })
	root := f.machine.Tree.Root()
	proof := receipt.New(
		receipt.Signature{Sig: testkit.Must(identity.SignDigest(f.w.courier.key, root)), Cert: identity.CertPEM(f.courier().Certificate[0]), NodeID: f.w.courier.id, Root: root},
		receipt.LeafComponents{WriteSetDigest: sha256.Sum256(f.ledger.last().Raw), CommitEvidence: string(f.secret.CommitEvidence(nil, id)), ClaimsDigest: pending.Digest},
		testkit.Must(f.machine.Tree.Path(id.SeqNo, id.SeqNo)))
	f.sign()
	check(pending.Recorded(id.SeqNo))
	name := testkit.Must(pending.Complete(testkit.Must(json.Marshal(proof)))).String()
	return file{name, testkit.Must(fs.ReadFile(os.DirFS(dir), filepath.Base(name)))}
}
