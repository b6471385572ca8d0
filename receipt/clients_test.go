package receipt

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"slices"
	"testing"

	"synod"
	"synod/internal/lab/testkit"
)

var update = flag.Bool("update", false, "write testdata/clients/vectors.json again, with new keys")

// clientCase is one of the vectors that hold the clients of all languages to the same verdicts.
type clientCase struct {
	Name         string          `json:"name"`
	Kind         string          `json:"kind"`
	Service      string          `json:"service_certificate"`
	Receipt      string          `json:"receipt,omitempty"`
	Endorsements [][]byte        `json:"endorsements,omitempty"`
	TxID         string          `json:"transaction_id,omitempty"`
	Claims       string          `json:"claims_digest,omitempty"`
	Root         json.RawMessage `json:"root,omitempty"`
	Older        json.RawMessage `json:"older,omitempty"`
	Newer        json.RawMessage `json:"newer,omitempty"`
	Proof        json.RawMessage `json:"proof,omitempty"`
	Fork         json.RawMessage `json:"fork,omitempty"`
	Verdict      string          `json:"verdict"`
}

var verdicts = map[string]error{
	"ok": nil, "malformed": ErrMalformed, "bad_signature": ErrBadSignature, "wrong_node": ErrWrongNode,
	"wrong_service": ErrWrongService, "no_certificate": ErrNoCertificate, "claims": ErrClaimsMismatch,
	"transaction": ErrTxIDMismatch, "bad_proof": ErrBadProof, "fork": ErrFork, "consistent": ErrNoFork,
}

func (c clientCase) verify() error {
	o := Options{ServiceCert: []byte(c.Service), Endorsements: c.Endorsements}
	if c.TxID != "" {
		o.TxID = testkit.Must(synod.ParseTxID(c.TxID))
	}
	if c.Claims != "" {
		o.Claims = (*[32]byte)(testkit.Must(hex.DecodeString(c.Claims)))
	}
	switch c.Kind {
	case "cose_receipt":
		r, err := ParseCOSE(testkit.Must(base64.StdEncoding.DecodeString(c.Receipt)))
		if err == nil {
			_, err = r.Verify(o)
		}
		return err
	case "json_receipt":
		r, err := Parse([]byte(c.Receipt))
		if err == nil {
			_, err = r.Verify(o)
		}
		return err
	case "root":
		r, err := ParseRoot(c.Root)
		if err != nil {
			return err
		}
		return r.Verify(o)
	case "consistency":
		var older, newer SignedRoot
		var proof ConsistencyProof
		if err := errors.Join(json.Unmarshal(c.Older, &older), json.Unmarshal(c.Newer, &newer), json.Unmarshal(c.Proof, &proof)); err != nil {
			return err
		}
		return errors.Join(older.Verify(o), newer.Verify(o), Consistent(&older, &newer, proof))
	case "fork":
		f, err := ParseFork(c.Fork)
		if err != nil {
			return err
		}
		return f.Verify(o)
	}
	return errors.New("unknown kind")
}

func TestClientVectors(t *testing.T) {
	var file struct {
		Cases []clientCase `json:"cases"`
	}
	fresh := slices.Concat(coseCases(t), jsonCases(t), rootCases(t), consistencyCases(), forkCases())
	if *update {
		file.Cases = fresh
		if err := os.WriteFile("testdata/clients/vectors.json", append(testkit.Must(json.MarshalIndent(file, "", " ")), '\n'), 0o600); err != nil {
			t.Fatal(err)
		}
		file.Cases = nil
	}
	if err := json.Unmarshal(read(t, "clients/vectors.json"), &file); err != nil {
		t.Fatal(err)
	}
	if !slices.EqualFunc(file.Cases, fresh, func(a, b clientCase) bool { return a.Name == b.Name && a.Kind == b.Kind && a.Verdict == b.Verdict }) {
		t.Error("the vectors are out of date: run go test ./receipt -run TestClientVectors -update")
	}
	for _, c := range file.Cases {
		err := c.verify()
		for verdict, fault := range verdicts {
			if errors.Is(err, fault) != (verdict == c.Verdict) {
				t.Errorf("%s: got %v, want only the verdict %s", c.Name, err, c.Verdict)
				break
			}
		}
	}
}
