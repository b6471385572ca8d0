package core

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"synod"
	"synod/internal/crypto/attest"
	"synod/internal/crypto/attest/snp"
	"synod/internal/crypto/attest/tdx"
	"synod/internal/node/custody"
	"synod/internal/node/gov"
	"synod/internal/node/tee"
	"synod/internal/store/founding"
	"synod/internal/store/kv"
	"synod/internal/store/tables"
)

// AllowSelf writes the join policy of a new or a recovered service: its first node's own code
// and firmware may join (CCF: src/node/rpc/node_frontend.h, /node/create). In a recovered
// service, the earlier policy stays, too. Unlike in CCF, this includes the lowest versions that
// members set: an old host neither lowers them, nor does a new one keep others out.
//
// The endorsements of the utility VM are a file of the host, and no report covers them. Their
// signer, also Azure, allows further images, which members have not checked. So a recovery adds the
// measurement, and no endorser. Members of a new service read the whole policy before they open it.
func AllowSelf(tx *kv.Tx, own *tee.Proof, recovering bool) error {
	hostData := []byte(hex.EncodeToString(own.HostData[:]))
	measurement := []byte(hex.EncodeToString(own.Measurement))
	allow := func(hostDataTable, measurementTable string) error {
		return errors.Join(tables.PutJSON(tx, hostDataTable, hostData, tables.AllowedToJoin), tables.PutJSON(tx, measurementTable, measurement, tables.AllowedToJoin))
	}
	switch own.Platform {
	case attest.PlatformVirtual:
		tx.Put(tables.VirtualHostData, hostData, tables.UnitKey())
		return tables.PutJSON(tx, tables.VirtualMeasurements, own.Measurement, tables.AllowedToJoin)
	case attest.PlatformTDX:
		return errors.Join(allow(tables.TDXHostData, tables.TDXMeasurements), allowEvaluation(tx, own.TDX))
	case attest.PlatformAzureCVM:
		return errors.Join(allow(tables.AzureCVMHostData, tables.AzureCVMMeasurements), allowTCB(tx, own.SNP))
	case attest.PlatformSNP:
	default:
		return fmt.Errorf("the join policy has no tables for the platform %q", own.Platform)
	}
	// A row without the policy's text stays too: members would see a changed digest of the join policy.
	if _, ok := Readable[string](tx, tables.SNPHostData, string(hostData)); !ok {
		if err := tables.PutJSON(tx, tables.SNPHostData, hostData, own.SecurityPolicy); err != nil {
			return err
		}
	}
	if err := allowTCB(tx, own.SNP); err != nil {
		return err
	}
	if own.UVM == nil {
		return tables.PutJSON(tx, tables.SNPMeasurements, measurement, tables.AllowedToJoin)
	}
	// Later images of the same feed need no new row, so the measurement gets none.
	feeds, _ := Readable[tables.UVMEndorsements](tx, tables.SNPUVMEndorsements, own.UVM.DID)
	if _, ok := feeds[own.UVM.Feed]; ok {
		return nil
	}
	if recovering {
		return tables.PutJSON(tx, tables.SNPMeasurements, measurement, tables.AllowedToJoin)
	}
	feeds = maps.Clone(feeds)
	if feeds == nil {
		feeds = tables.UVMEndorsements{}
	}
	feeds[own.UVM.Feed] = tables.UVMEndorsement{SVN: own.UVM.SVN}
	return tables.PutJSON(tx, tables.SNPUVMEndorsements, []byte(own.UVM.DID), feeds)
}

// allowTCB makes a report's firmware the minimum for its CPU, unless members have set one.
func allowTCB(tx *kv.Tx, own *snp.Report) error {
	if _, ok := Readable[tables.TCBVersion](tx, tables.SNPTCBVersions, own.CPUID()); ok {
		return nil
	}
	minimum, err := own.TCBRow(own.LowestTCB())
	if err != nil {
		return err
	}
	return tables.PutJSON(tx, tables.SNPTCBVersions, []byte(own.CPUID()), tables.TCBVersion(minimum))
}

// allowEvaluation is like allowTCB, for Intel's collateral.
func allowEvaluation(tx *kv.Tx, own *attest.TDX) error {
	if minimum, _ := Readable[uint32](tx, tables.TDXMinimumTCB, string(tables.UnitKey())); minimum > 0 {
		return nil
	}
	return tables.PutJSON(tx, tables.TDXMinimumTCB, tables.UnitKey(), own.Evaluation)
}

// Readable returns a row. A row that cannot be read counts as missing, or it would prevent a
// recovery.
func Readable[T any](tx tables.Reader, table, key string) (row T, ok bool) {
	row, ok, err := tables.GetJSON[T](tx, table, []byte(key))
	return row, ok && err == nil
}

// refusals are CCF's responses to nodes whose evidence does not satisfy the join policy. CCF's
// suites compare the texts (CCF: src/node/rpc/node_frontend.h, quote_verification_error).
var refusals = []struct {
	err    error
	status int
	text   string
}{
	{attest.ErrHostData, 401, "Quote host data is not authorised"},
	{attest.ErrUVM, 401, "UVM endorsements are not authorised"},
	{attest.ErrMeasurement, 401, unknownMeasurement},
	{attest.ErrTCB, 500, "Unknown quote verification error"},
	{attest.ErrReportData, 401, "Quote report data does not contain node's public key hash"},
	{nil, 401, "Quote could not be verified"},
}

const unknownMeasurement = "Quote does not contain known enclave measurement"

// RefusesMeasurement reports whether an error of CheckEvidence is about the measurement.
func RefusesMeasurement(err error) bool {
	refusal, ok := errors.AsType[*synod.Error](err)
	return ok && strings.HasPrefix(refusal.Message, unknownMeasurement)
}

// refuse returns the response for evidence that was not accepted, with the reason.
func refuse(reason error) error {
	for _, r := range refusals {
		if r.err == nil || errors.Is(reason, r.err) {
			return synod.Errorf(r.status, synod.CodeInvalidQuote, "%s: %s", r.text, reason)
		}
	}
	return nil
}

// WithExactText moves the reason of a refusal into the details, so that the message of the
// response is exactly CCF's.
func WithExactText(refusal error) error {
	e, ok := errors.AsType[*synod.Error](refusal)
	if !ok {
		return refusal
	}
	response := *e
	response.Message, _, _ = strings.Cut(e.Message, ": ")
	response.Details = []synod.ErrorDetail{{Code: e.Code, Message: e.Message}}
	return &response
}

// checkBound verifies evidence that is bound to the hash of a node's key against the join policy.
// The host data of an accepted statement counts as listed, while the same node join policy is in
// force. accepted may be nil.
func (p *Platform) checkBound(tx tables.Reader, data attest.ReportData, q tables.QuoteInfo, accepted *tables.NodeStatement) (attest.Claims, error) {
	if !q.OfNode() {
		return attest.Claims{}, fmt.Errorf("%w: %.40q: nodes join on AMD SEV-SNP, Intel TDX, Azure's confidential VMs (format 2) and the virtual platform",
			attest.ErrUnsupported, q.Format)
	}
	policy, err := gov.JoinPolicy(tx)
	if err != nil { // a row that cannot be read allows nobody to join, and keeps nobody else out
		p.log.LogAttrs(context.Background(), slog.LevelWarn, "cannot read a row of the join policy", slog.String("err", err.Error()))
	}
	if accepted != nil && accepted.Policy == NodeJoinPolicyDigest(tx) {
		policy.SNP.HostData[accepted.HostData] = ""
		if p.Guest == nil { // statements are public, and virtual evidence can claim any host data
			policy.Virtual.HostData = append(policy.Virtual.HostData, accepted.HostData)
		}
	}
	v := p.Verifier(policy)
	_, v.Stored = tx.Get(tables.Nodes, hex.AppendEncode(nil, data[:])) // only a new node needs current collateral
	claims, err := v.Verify(q.ForVerifier(), data)
	if err == nil && claims.TDX != nil && policy.TDX.MinimumEvaluation == 0 { // the host could show any collateral
		return attest.Claims{}, fmt.Errorf("%w: the policy has no minimum for Intel TDX: members set one with set_tdx_minimum_tcb_evaluation", attest.ErrTCB)
	}
	if err != nil && !q.OnHardware() && len(policy.SNP.HostData)+len(policy.TDX.HostData)+len(policy.AzureCVM.HostData) > 0 && len(policy.Virtual.HostData) == 0 {
		err = fmt.Errorf("%w: the node is virtual, and the service admits only nodes that prove their code: run it on confidential hardware", err)
	}
	return claims, err
}

// Accepts returns an error for a transaction that must not be ordered: see checkWrites,
// checkProposal and mayBeTrusted.
func (p *Platform) Accepts(store *kv.Store, ws *kv.WriteSet, origin synod.SeqNo) error {
	if err := checkWrites(store, ws); err != nil {
		return err
	}
	if p.Guest != nil {
		if err := checkProposal(store, ws, origin); err != nil {
			return err
		}
	}
	for i := range ws.Maps {
		if ws.Maps[i].Name == tables.Nodes {
			return p.mayBeTrusted(store, ws, ws.Maps[i].Writes)
		}
	}
	return nil
}

// mayBeTrusted refuses to trust a waiting node that the join policy no longer allows. Its evidence
// was checked when it asked to join, and members may have removed its code since. One proposal can
// trust a node and remove it: it is then Retired, but has a certificate and gets rekeys.
func (p *Platform) mayBeTrusted(store *kv.Store, ws *kv.WriteSet, nodes []kv.Write) error {
	tx := store.Begin()
	defer tx.Release()
	for i := range ws.Maps { // the same proposal may change the policy
		if slices.Contains(founding.JoinPolicyTables, ws.Maps[i].Name) {
			tx.Apply(&kv.WriteSet{Maps: ws.Maps[i : i+1]})
		}
	}
	for _, w := range nodes {
		var was, is tables.NodeInfo
		row, _ := tx.Get(tables.Nodes, w.Key)
		if json.Unmarshal(row, &was) != nil || json.Unmarshal(w.Value, &is) != nil || was.Status != tables.NodePending || !custody.GetsSecrets(&is) {
			continue
		}
		id, err := hex.DecodeString(string(w.Key))
		if err != nil || len(id) != len(attest.ReportData{}) {
			return fmt.Errorf("the node's ID is not a SHA-256 in hexadecimal: %.80q", w.Key)
		}
		accepted, _ := Readable[tables.NodeStatement](tx, tables.NodeStatements, string(w.Key))
		if _, err := p.checkBound(tx, attest.ReportData(id), is.QuoteInfo, &accepted); err != nil {
			return fmt.Errorf("the join policy no longer allows node %s, which waits to be trusted: %w: remove the node, or allow its code again first", w.Key, refuse(err))
		}
	}
	return nil
}

// AllowedChips returns the chips that the join policy lists. Without any, it allows all.
func AllowedChips(tx tables.Reader) []string {
	policy, _ := gov.JoinPolicy(tx) // checkBound reports unreadable rows
	return policy.SNP.Chips
}

// GracePeriod returns the join policy's grace period for Intel TDX, or nil.
func GracePeriod(tx tables.Reader) *tdx.GracePeriod {
	policy, _ := gov.JoinPolicy(tx) // checkBound reports unreadable rows
	return policy.TDX.GracePeriod
}
