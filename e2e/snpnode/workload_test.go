//go:build e2e && linux

package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"synod/internal/crypto/attest/simulated"
	"synod/internal/crypto/attest/snp"
	"synod/internal/lab/fakesnp"
	"synod/internal/lab/testkit"
	"synod/internal/net/transport"
)

// workload is a client of the key broker on a simulated SEV-SNP machine. Like a client of Confidential Containers, it has
// plain TLS with one pinned certificate, and none of Synod's checks.
type workload struct {
	url   string
	web   *http.Client
	chip  *simulated.Chip
	guest simulated.Guest
	key   *ecdsa.PrivateKey
	bare  bool // its host gives it no certificates
}

// newWorkload takes the arguments of the template's workload.mjs, and has the same defaults.
func newWorkload(root *simulated.Root, pinned, url, changes string) *workload {
	machine := struct{ Measurement, HostData, TCB string }{strings.Repeat("5a", 48), strings.Repeat("5a", 32), "db18000000000004"}
	err := json.Unmarshal([]byte(changes), &machine)
	if err != nil {
		panic(err)
	}
	unhex := func(text string) []byte { return testkit.Must(hex.DecodeString(text)) }
	tcb := unhex(machine.TCB)
	slices.Reverse(tcb)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(testkit.Must(os.ReadFile(pinned)))
	web := transport.Direct(&tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS13})
	web.DisableKeepAlives = true
	return &workload{
		url:   url,
		web:   &http.Client{Transport: web, Timeout: time.Minute},
		chip:  testkit.Must(root.NewChip(simulated.Model{TCB: snp.TCB(tcb), ID: [64]byte{'w'}})),
		guest: simulated.Guest{Measurement: [48]byte(unhex(machine.Measurement)), HostData: [32]byte(unhex(machine.HostData))},
		key:   testkit.Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)),
	}
}

// call returns a refusal as an error with the refusal's text.
func (w *workload) call(method, endpoint, token string, body []byte) ([]byte, error) {
	request := testkit.Must(http.NewRequest(method, w.url+"/kbs/v0/"+endpoint, bytes.NewReader(body))) //nolint:gosec // the test's own node
	request.Header.Set("X-Synod-Wait", "ordered")                                                      // a hostile workload would ask for this
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := w.web.Do(request) //nolint:gosec // as above
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return text, err
	}
	var refusal struct{ Detail string }
	_ = json.Unmarshal(text, &refusal) // a node's own errors have another form
	if refusal.Detail != "" {
		return nil, errors.New(refusal.Detail)
	}
	return nil, fmt.Errorf("status %d: %s", response.StatusCode, text)
}

// post returns one field of the response.
func (w *workload) post(endpoint string, body object, field string) (string, error) {
	text, err := w.call(http.MethodPost, endpoint, "", testkit.Must(json.Marshal(body)))
	if err != nil {
		return "", err
	}
	var fields object
	err = json.Unmarshal(text, &fields)
	value, _ := fields[field].(string)
	return value, err
}

func (w *workload) publicKey() (key object) {
	text := testkit.Must(json.Marshal(jose.JSONWebKey{Key: w.key.Public(), Algorithm: string(jose.ECDH_ES_A256KW)}))
	_ = json.Unmarshal(text, &key) // it was JSON before
	return key
}

// keyDigest is how the row of a release names the workload's key.
func (w *workload) keyDigest() string {
	return digestOf(string(testkit.Must(json.Marshal(w.publicKey()))))
}

// evidence gets a nonce, and returns the request that attests with it.
func (w *workload) evidence() (object, error) {
	nonce, err := w.post("auth", object{"version": "0.4.0", "tee": "snp"}, "nonce")
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(testkit.Must(json.Marshal(object{"additional-evidence": "", "nonce": nonce, "tee-pubkey": w.publicKey()})))
	var data [64]byte
	copy(data[:], digest[:])
	primary := object{"attestation_report": fakesnp.ReportFields(testkit.Must(w.chip.Report(w.guest, data)))}
	if !w.bare {
		primary["cert_chain"] = w.certificates()
	}
	return object{
		"runtime-data": object{"nonce": nonce, "tee-pubkey": w.publicKey()},
		"tee-evidence": object{"primary_evidence": primary, "additional_evidence": ""},
	}, nil
}

func (w *workload) certificates() (chain []object) {
	rest := w.chip.Endorsements()
	for _, name := range []string{"VCEK", "ASK", "ARK"} {
		var block *pem.Block
		block, rest = pem.Decode(rest)
		chain = append(chain, object{"cert_type": name, "data": fakesnp.ByteValues(block.Bytes)})
	}
	return chain
}

func (w *workload) attest() (token string, _ error) {
	evidence, err := w.evidence()
	if err != nil {
		return "", err
	}
	return w.post("attest", evidence, "token")
}

func (w *workload) get(token, path string) ([]byte, error) {
	text, err := w.call(http.MethodGet, "resource/"+path, token, nil)
	if err != nil {
		return nil, err
	}
	jwe, err := jose.ParseEncryptedJSON(string(text), []jose.KeyAlgorithm{jose.ECDH_ES_A256KW}, []jose.ContentEncryption{jose.A256GCM})
	if err != nil {
		return nil, err
	}
	return jwe.Decrypt(w.key)
}

func (w *workload) fetch(path string) ([]byte, error) {
	token, err := w.attest()
	if err != nil {
		return nil, err
	}
	return w.get(token, path)
}

// runWorkload takes the place of workload.mjs. For each secret that it gets, it leaves a file with its key's digest in the name.
func runWorkload(root *simulated.Root, args []string) (exitCode int) {
	args = append(args, "{}")
	w := newWorkload(root, os.Getenv("NODE_EXTRA_CA_CERTS"), args[0], args[2])
	secret, err := w.fetch(args[1])
	if err == nil {
		err = os.WriteFile(w.keyDigest()+".received", nil, 0o600)
	}
	if err == nil {
		_, err = os.Stdout.Write(secret)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
