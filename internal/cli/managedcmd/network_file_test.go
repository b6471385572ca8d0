package managedcmd

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"synod/internal/member/pemfile"
)

// A member's private key is not sent, and not shown, where its certificate should be.
func TestPrivateKeyInArgumentIsRefusedAndNotShown(t *testing.T) {
	const key = "-----BEGIN PRIVATE KEY-----\nMIG2AgEAMBAGByqGSM49AgEGBSuBBAAiBIGeMIGbAgEBBDBA\n-----END PRIVATE KEY-----\n"
	for _, text := range []string{key, "Bag Attributes\n" + strings.ReplaceAll(key, "\n", "\r\n"), strings.ReplaceAll(key, "\n", " ")} {
		if got, err := readPEM(text, pemfile.MemberLeaf); err == nil || strings.Contains(err.Error(), "MIG") || !strings.Contains(err.Error(), "private key") {
			t.Errorf("%q: got %q, %v; want a refusal without the key", text, got, err)
		}
	}
}

func TestNetworkFileIsReadAsTyped(t *testing.T) {
	const member = "properties:\n  memberIdentityCertificates:\n  - certificate: x\n    "
	const readOnly = `"revision": 2, "observedRevision": 2, "runningRelease": "a", "previousIdentities": []`
	for text, want := range map[string]string{
		"tags: {since: 2027-01-31, id: 007, v: 1.10, on: true, 1: no}":                            `{"1":"no","id":"007","on":"true","since":"2027-01-31","v":"1.10"}`,
		member + "tags: {a: 007, b: 12, c: true, d: 1e3, e: 2027-01-31, f: 12345678901234567891}": `{"a":"007","b":12,"c":true,"d":"1e3","e":"2027-01-31","f":"12345678901234567891"}`,
		member + "tags: &t {a: x, b: y}\ntags: {a: z, <<: *t}\n---\n":                             `{"tags":{"a":"z","b":"y"}`,
		"properties: {nodeCount: 5, deleteProtection: True, release: 1.10}":                       `{"nodeCount":5,"release":"1.10","deleteProtection":true}`,
		`{"tags": {"x": "a\/b \ud83d\ude00"}, "systemData": {}, "whoCanRead": {"keys": []}}`:      `{"x":"a/b 😀"}`,
		`{"resourceGroup": "g", "etag": "1", "properties": {` + readOnly + `}}`:                   `"properties":{}`,
		"properties: {nodeCount: 011}":                                                            `"properties.nodeCount" is "011", want a whole number`,
		"properties: {deletionProtection: true}":                                                  `unknown field "deletionProtection" in "properties"; did you mean deleteProtection?`,
		"nodeCount: 5":                                                                            "did you mean properties.nodeCount?",
		member + "encryption-key: y":                                                              "did you mean encryptionkey?",
		"location: a\nlocation: b":                                                                `line 2: mapping key "location" already defined at line 1`,
		"location: a\nLocation: b":                                                                `key "location" appears twice`,
		"tags: {null: a, 1: b, <<: {1: c}}":                                                       `{"1":"b","null":"a"}`,
		"tags: {[a]: b}":                                                                          "line 1: a key must be text",
		"tags: &t {<<: *t}":                                                                       "contains itself",
		`{"tags": {"a": "1", "a": "2"}}`:                                                          `key "a" in "tags" appears twice`,
		"location: a\n---\nlocation: b":                                                           "a second YAML document",
		"location: !Ref place":                                                                    "the tag !Ref is not supported",
		"tags: &t {a: *t}":                                                                        "does an alias contain itself?",
	} {
		var network networkResource
		err := parseRequest([]byte(text), &network)
		got := fmt.Sprint(err)
		if sent, _ := json.Marshal(network); err == nil {
			got = string(sent)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s:\n got %s\nwant %s", text, got, want)
		}
	}
}
