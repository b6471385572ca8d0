package takeover

import (
	"bytes"
	"encoding/json"
	"slices"

	"synod/internal/store/check"
	"synod/internal/store/ledger"
	"synod/internal/store/tables"
)

// LastCertificate returns the last certificate of a service in a ledger directory, as PEM. It returns "" if there is
// none, as after an erasure. It verifies nothing.
func LastCertificate(dir string) string {
	chunks, _, _ := ledger.List(dir) // without files, there is none
	for _, c := range slices.Backward(chunks) {
		if c.Recovery {
			continue
		}
		last := lastEntry(c, func(e *ledger.Entry) bool { return certificateIn(e) != "" })
		if last != nil {
			return certificateIn(last)
		}
	}
	return ""
}

// Certificates returns those of all services in a ledger directory, as PEM. It verifies nothing.
func Certificates(dir string) []string {
	var all []string
	chunks, _, _ := ledger.List(dir) // without files, there is none
	for _, c := range chunks {
		lastEntry(c, func(e *ledger.Entry) bool {
			certificate := certificateIn(e)
			if certificate != "" {
				all = append(all, certificate)
			}
			return false
		})
	}
	return slices.Compact(all)
}

func certificateIn(e *ledger.Entry) string {
	if !bytes.Contains(e.PublicMaps, []byte(tables.Service)) {
		return ""
	}
	for _, m := range check.Decode(e).Maps {
		var info tables.ServiceInfo
		if m.Name == tables.Service && len(m.Writes) == 1 && json.Unmarshal(m.Writes[0].Value, &info) == nil {
			return info.Cert
		}
	}
	return ""
}
