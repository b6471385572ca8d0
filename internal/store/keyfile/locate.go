package keyfile

import (
	"os"
	"strings"
)

// Files says where the parts of a person's keys are. The files need not exist.
type Files struct {
	Certificate, Key                   string
	PublicEncryptionKey, EncryptionKey string

	prefix string // of the files that a renewal writes
}

// Locate returns the files of a name. That is the beginning of the files' names, or the whole name of
// NAME_cert.pem, or one file with all parts, as the portal saves it.
func Locate(name string) Files {
	info, err := os.Stat(name)
	if err != nil || info.IsDir() || exists(withPrefix(name).Certificate) {
		return withPrefix(name)
	}
	prefix, ok := strings.CutSuffix(name, "_cert.pem")
	if ok {
		return withPrefix(prefix)
	}
	return Files{Certificate: name, Key: name, PublicEncryptionKey: name, EncryptionKey: name, prefix: name}
}

func withPrefix(prefix string) Files {
	cert, key := Names(prefix)
	return Files{Certificate: cert, Key: key, PublicEncryptionKey: prefix + "_enc_pubk.pem", EncryptionKey: prefix + "_enc_privk.pem", prefix: prefix}
}
