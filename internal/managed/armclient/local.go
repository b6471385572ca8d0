package armclient

import (
	"encoding/json"
	"os"
	"path/filepath"
)

// DefaultListen is the default address on which a server listens.
const DefaultListen = "127.0.0.1:8400"

// InfoFile is the file in a server's data directory that has the Info of a running server.
const InfoFile = "server.json"

// Info describes a running server. InfoFile has it without the sign-in code that Portal
// ends with.
type Info struct {
	URL          string `json:"url"`
	Portal       string `json:"portal,omitempty"`
	CA           string `json:"ca,omitempty"` // file
	Fingerprint  string `json:"caFingerprint,omitempty"`
	TokenFile    string `json:"tokenFile,omitempty"`
	Data         string `json:"data"`
	Subscription string `json:"subscription"`

	// BrowserCA is the file to install in a browser. Unlike CA, it is valid only for the server's names.
	BrowserCA          string `json:"browserCa,omitempty"`
	BrowserFingerprint string `json:"browserCaFingerprint,omitempty"`

	// Certificate is the file tls.certificate. A server with this file has no CA.
	Certificate string `json:"certificate,omitempty"`
	// BehindProxy means that a proxy responds at URL, perhaps with a certificate of its own.
	BehindProxy bool `json:"behindProxy,omitempty"`
	// Listens is the host and port behind that proxy.
	Listens string `json:"listens,omitempty"`
}

// ReadInfo describes the server that runs on a data directory. The error wraps
// fs.ErrNotExist if no server runs there.
func ReadInfo(data string) (*Info, error) {
	text, err := os.ReadFile(filepath.Join(data, InfoFile)) //nolint:gosec // a file that the user has named
	if err != nil {
		return nil, err
	}
	info := &Info{}
	return info, json.Unmarshal(text, info)
}
