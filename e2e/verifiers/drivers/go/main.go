// Command go runs the Go client's verifiers for the tests in e2e/verifiers.
package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"

	"synod/client"
	"synod/receipt"
)

type request struct {
	Operation, URL, State, Older string
	Certificate, Policy, Claims  *string
	Data                         []byte
	Proof                        json.RawMessage
}

type object = map[string]any

var operations = map[string]func(request) (any, error){
	"connect": connect, "json_receipt": jsonReceipt, "cose_receipt": coseReceipt, "root": root, "fork": fork,
}

func main() {
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var r request
		if in.Decode(&r) != nil {
			return
		}
		result, err := operations[r.Operation](r)
		reply := object{"verdict": "verified", "result": result}
		if err != nil {
			reply = object{"verdict": "refused", "error": err.Error()}
		}
		if out.Encode(reply) != nil {
			return
		}
	}
}

func connect(r request) (any, error) {
	options := []client.Option{client.WithStateFile(r.State)}
	if r.Certificate != nil {
		options = append(options, client.WithServiceCertificate([]byte(*r.Certificate)))
	}
	if r.Policy != nil {
		options = append(options, client.WithPolicyFile(*r.Policy))
	}
	service, err := client.Connect(context.Background(), r.URL, options...)
	if err != nil {
		return nil, err
	}
	defer service.Close()
	newest, err := service.Sync(context.Background())
	return object{"fingerprint": service.Fingerprint(), "root": newest}, err
}

func (r request) options() (o receipt.Options) {
	if r.Certificate != nil {
		o.ServiceCert = []byte(*r.Certificate)
	}
	if r.Claims != nil {
		o.Claims = new(sha256.Sum256([]byte(*r.Claims)))
	}
	return o
}

func proven(result receipt.Result, err error) (any, error) {
	meaning := "write_set_digest"
	if result.TxID.IsZero() {
		meaning = "hash_in_tree" // see receipt.Result
	}
	return object{
		"transaction_id": result.TxID.String(), "root": hex.EncodeToString(result.Root[:]),
		"claims_digest": hex.EncodeToString(result.ClaimsDigest[:]), meaning: hex.EncodeToString(result.WriteSetDigest[:]),
	}, err
}

func jsonReceipt(r request) (any, error) {
	parsed, err := receipt.Parse(r.Data)
	if err != nil {
		return nil, err
	}
	return proven(parsed.Verify(r.options()))
}

func coseReceipt(r request) (any, error) {
	parsed, err := receipt.ParseCOSE(r.Data)
	if err != nil {
		return nil, err
	}
	return proven(parsed.Verify(r.options()))
}

func root(r request) (any, error) {
	var proof receipt.ConsistencyProof
	older, olderErr := receipt.ParseRoot([]byte(r.Older))
	newer, newerErr := receipt.ParseRoot(r.Data)
	if err := errors.Join(olderErr, newerErr, json.Unmarshal(r.Proof, &proof)); err != nil {
		return nil, err
	}
	return newer, errors.Join(newer.Verify(r.options()), receipt.Consistent(older, newer, proof))
}

func fork(r request) (any, error) {
	parsed, err := receipt.ParseFork(r.Data)
	if err != nil {
		return nil, err
	}
	return parsed, parsed.Verify(r.options())
}
