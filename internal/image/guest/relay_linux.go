package guest

import (
	"bytes"
	"context"
	"encoding/pem"
	"log/slog"
	"os"
	"path/filepath"

	"synod/internal/image/launch"
)

const (
	relayedSizeMax = 64 << 10 // bytes
	// endorsementsMax bounds the entries that the init looks at, four times a second, and keeps in memory.
	endorsementsMax = 64
)

// relay passes the public files of one node on, when they are complete and when they change.
type relay struct {
	output, disk string
	keep         func(name string, content []byte) error // see nodeSettings
	report       func(launch.Status)
	log          *slog.Logger

	sent   map[string][]byte
	warned bool
}

func (r *relay) pass(ctx context.Context) {
	for _, name := range []string{launch.NodeCertificateFile, launch.ServiceCertificateFile} {
		err := r.passCertificate(name)
		if err != nil && !r.warned {
			r.warned = true
			r.log.LogAttrs(ctx, slog.LevelWarn, "cannot save the node's certificate on the data disk; trying again", slog.String("err", oneLine(err.Error())))
		}
	}
	r.passEndorsements()
}

func (r *relay) passCertificate(name string) error {
	content, _ := readInput(r.output, name, relayedSizeMax) // missing until the node writes it
	block, _ := pem.Decode(content)
	if block == nil || block.Type != "CERTIFICATE" || bytes.Equal(content, r.sent[name]) {
		return nil
	}
	if r.keep != nil {
		err := r.keep(name, content)
		if err != nil {
			return err
		}
	}
	r.send(name, content)
	return nil
}

// passEndorsements passes on files that the host can read on the disk anyway, but not while the machine runs.
func (r *relay) passEndorsements() {
	dir, err := os.Open(filepath.Join(r.disk, launch.EndorsementsDir))
	if err != nil {
		return
	}
	defer func() { _ = dir.Close() }()
	entries, _ := dir.Readdirnames(endorsementsMax) // a node works without the cache
	for _, entry := range entries {
		if !launch.IsEndorsement(entry) {
			continue
		}
		name := launch.EndorsementsDir + "/" + entry
		content, err := readInput(r.disk, name, relayedSizeMax)
		if err == nil && !bytes.Equal(content, r.sent[name]) {
			r.send(name, content)
		}
	}
}

func (r *relay) send(name string, content []byte) {
	r.sent[name] = content
	r.report(launch.Status{File: name, Content: content})
}
