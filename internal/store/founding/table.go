package founding

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"slices"

	"synod"
	"synod/internal/base/holders"
	"synod/internal/base/sha256hex"
	"synod/internal/store/tables"
)

// Answer is the response to GET /node/founding.
type Answer struct {
	// Current is the statement of the last start, recovery or resume.
	Current *tables.Founding `json:"current,omitempty"`
	// Origin is the first statement that names the service's key, if a resume followed it.
	Origin *tables.Founding `json:"origin,omitempty"`
	// Earlier has the statements of the last EarlierMax recoveries but Current, oldest first, if the caller asks for them.
	Earlier []*tables.Founding `json:"earlier,omitempty"`
	// Anchor is for members to keep. Only an open service has one.
	Anchor *Anchor `json:"anchor,omitempty"`
	// Rows has those of the groups that the caller asks for.
	Rows []Row `json:"rows,omitempty"`
	// Holders comes with the group holders.Group.
	Holders *holders.List `json:"holders,omitempty"`
}

// RowKey returns the key of the statement in a transaction. Keys sort as their seqnos do.
func RowKey(seqno synod.SeqNo) []byte { return fmt.Appendf(nil, "%020d", uint64(seqno)) }

// Earlier returns the digests of the newest statements in the table, oldest first.
func Earlier(tx tables.Reader) ([]string, error) {
	digests := []string{}
	err := tables.EachJSON(tx, tables.Foundings, func(_ string, row tables.Founding) bool {
		digests = append(digests, Digest(row.Statement))
		return true
	})
	return digests[max(len(digests)-EarlierMax, 0):], err
}

// Current returns the statement in the service's first transaction. It is nil if CCF or a
// release before founding statements made that transaction.
func Current(tx tables.Reader) (*tables.Founding, error) {
	info, _, err := tables.GetJSON[tables.ServiceInfo](tx, tables.Service, tables.UnitKey())
	if err != nil || info.CurrentServiceCreateTxID == nil {
		return nil, err
	}
	row, ok, err := tables.GetJSON[tables.Founding](tx, tables.Foundings, RowKey(info.CurrentServiceCreateTxID.SeqNo))
	if err != nil || !ok {
		return nil, err
	}
	return &row, nil
}

// Origin returns the first statement that names a service's key, or nil. If its kind is
// Resume, the key is older than all statements.
func Origin(tx tables.Reader, serviceKey string) (*tables.Founding, error) {
	var first *tables.Founding
	err := tables.EachJSON(tx, tables.Foundings, func(_ string, row tables.Founding) bool {
		if s, err := Parse(row.Statement); err == nil && s.ServiceKey == serviceKey {
			first = &row
		}
		return first == nil
	})
	return first, err
}

// Recoveries returns the value of Answer.Earlier.
func Recoveries(tx tables.Reader, current *tables.Founding) ([]*tables.Founding, error) {
	var rows []*tables.Founding
	err := tables.EachJSON(tx, tables.Foundings, func(_ string, row tables.Founding) bool {
		if s, err := Parse(row.Statement); err == nil && s.Kind == Recovery && (current == nil || !bytes.Equal(row.Statement, current.Statement)) {
			rows = append(rows, &row)
		}
		return true
	})
	return rows[max(len(rows)-EarlierMax, 0):], err
}

// After returns the recoveries that have followed the one which made a key, or all if none has made it.
func After(recoveries []*tables.Founding, serviceKey string) []*tables.Founding {
	for i, row := range slices.Backward(recoveries) {
		s, err := Parse(row.Statement)
		if err == nil && s.ServiceKey == serviceKey {
			return recoveries[i+1:]
		}
	}
	return recoveries
}

// State is a state of the tables that can list them.
type State interface {
	tables.Reader
	EachMap(visit func(name string, version synod.SeqNo, keys int) bool)
	EachKey(name string, visit func(key, value []byte, version synod.SeqNo) bool)
}

// ConstitutionDigest returns the name of a constitution in statements, records and policy files.
func ConstitutionDigest(text string) string {
	return sha256hex.Sum([]byte(text))
}

var (
	memberTables      = []string{tables.MemberCerts, tables.MemberEncryptionKeys, tables.Members}
	applicationTables = []string{tables.Modules, tables.Endpoints, tables.JSRuntime}
)

// JoinPolicyTables are the tables of the join policy, in the order of its digest.
var JoinPolicyTables = []string{
	tables.VirtualMeasurements, tables.VirtualHostData,
	tables.SNPMeasurements, tables.SNPHostData, tables.SNPUVMEndorsements, tables.SNPTCBVersions,
	tables.SNPChips, tables.SNPPlatformFlags, tables.NodeJoinPolicy,
	tables.TDXMeasurements, tables.TDXHostData, tables.TDXMinimumTCB, tables.TDXGracePeriod,
	tables.AzureCVMMeasurements, tables.AzureCVMHostData,
}

// DigestsOf returns the digests of a state. joinPolicy names the tables of the join policy,
// and nativeAccess the access tables of a native application.
func DigestsOf(tx State, joinPolicy []string, nativeAccess ...string) (Digests, error) {
	d, err := ruleDigestsOf(tx, joinPolicy)
	d.Rules = DigestOfGroup(tx, GroupSettings, TableNames(tx))
	d.Users = digestOf(tx, userTables...)
	d.Shares = digestOf(tx, tables.Shares)
	d.Access = accessDigest(tx, accessNames(tx, nativeAccess))
	return d, err
}

// ruleDigestsOf sets only the digests of the groups in RuleTables.
func ruleDigestsOf(tx tables.Reader, joinPolicy []string) (Digests, error) {
	text, _, err := tables.GetJSON[string](tx, tables.Constitution, tables.UnitKey())
	return Digests{
		Constitution: ConstitutionDigest(text),
		Members:      digestOf(tx, memberTables...),
		JoinPolicy:   digestOf(tx, joinPolicy...),
		Application:  digestOf(tx, applicationTables...),
	}, err
}

// TokenKeyLists are the tables in which nodes store the keys that they fetch from token issuers.
var TokenKeyLists = []string{tables.JWTSigningKeys, tables.JWTSigningCerts}

// WithoutFetchedKeys returns a row of these tables without the keys of issuers with auto_refresh, or nil
// if no key is left. No member has chosen such keys.
func WithoutFetchedKeys(tx tables.Reader, row []byte) []byte {
	var keys []json.RawMessage
	if json.Unmarshal(row, &keys) != nil {
		return row // it verifies no token
	}
	all := len(keys)
	keys = slices.DeleteFunc(keys, func(text json.RawMessage) bool {
		var key struct {
			Issuer string `json:"issuer"`
		}
		if json.Unmarshal(text, &key) != nil {
			return false
		}
		issuer, _, err := tables.GetJSON[tables.JWTIssuer](tx, tables.JWTIssuers, []byte(key.Issuer))
		return err == nil && issuer.AutoRefresh
	})
	if len(keys) == all {
		return row
	}
	if kept, err := tables.Marshal(keys); err == nil && len(keys) > 0 {
		return kept
	}
	return nil
}

// digestOf hashes table, key and value of each row, each after its length. An empty table adds
// nothing, so a release that knows a further table gets the same digest.
func digestOf(tx tables.Reader, names ...string) string {
	h := sha256.New()
	for _, name := range names {
		eachDigested(tx, name, func(key, value []byte) bool {
			hashParts(h, []byte(name), key, value)
			return true
		})
	}
	return hex.EncodeToString(h.Sum(nil))
}

// eachDigested visits the rows of a table as a digest covers them.
func eachDigested(tx tables.Reader, name string, visit func(key, value []byte) bool) {
	isKeyList := slices.Contains(TokenKeyLists, name)
	tx.ForEach(name, func(key, value []byte) bool {
		if !isKeyList {
			return visit(key, value)
		}
		kept := WithoutFetchedKeys(tx, value)
		return kept == nil || visit(key, kept)
	})
}

// hashParts writes each part after its length.
func hashParts(h hash.Hash, parts ...[]byte) {
	for _, part := range parts {
		h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(part))))
		h.Write(part)
	}
}
