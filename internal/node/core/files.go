package core

import (
	"context"
	"encoding/json"
	"fmt"

	"synod/internal/base/textfile"
	"synod/internal/node/config"
	"synod/internal/node/custody"
	"synod/internal/store/wholefile"
)

// WriteCertificates writes the certificates of the node and the service to the configured files.
func WriteCertificates(cfg *config.Config, id *Identity, service *custody.Service) error {
	if name := cfg.OutputFiles.NodeCertificateFile; name != "" {
		if err := replaceFile(name, []byte(id.SelfSigned())); err != nil {
			return err
		}
	}
	if cfg.Command.Type == config.CommandJoin {
		return nil // it was read from there
	}
	return replaceFile(cfg.Command.ServiceCertificateFile, []byte(service.PEM()))
}

// KeepServiceCertificate keeps a copy of the certificate that WriteCertificates is about to replace.
// After a recovery in the lost service's directory, members still need that one for their vote.
func KeepServiceCertificate(cfg *config.Config, log Logger, service *custody.Service) error {
	if cfg.Command.Type == config.CommandJoin {
		return nil
	}
	kept, err := wholefile.Keep(cfg.Command.ServiceCertificateFile, []byte(service.PEM()), textfile.HasKey)
	if kept != "" {
		log.Info(context.Background(), "The earlier service certificate is kept as "+kept)
	}
	return err
}

func writeJSON(name string, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("write %s: %w", name, err)
	}
	return replaceFile(name, b)
}

// replaceFile writes a file for processes that wait for it. They see either the whole file
// or no file. As in CCF, everybody can read it.
func replaceFile(name string, content []byte) error { return wholefile.Write(name, content, 0o644) }
