package keyfile

import (
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"synod/internal/base/textfile"
	"synod/internal/crypto/anykey"
	"synod/internal/crypto/identity"
	"synod/internal/store/wholefile"
)

// Names returns the names of the files with a person's certificate and private key.
func Names(name string) (cert, key string) { return name + "_cert.pem", name + "_privk.pem" }

// Made describes new files.
type Made struct {
	ID    string   `json:"id"` // of the member or user
	Files []string `json:"files"`
}

// Write makes a key and a certificate, which is valid for a year, and writes them to dir.
// With encryption, it also makes an RSA key pair. Only the owner of the files can read the
// private keys. If a file already exists, the error wraps fs.ErrExist and nothing is
// written.
func Write(dir, name string, curve identity.Curve, encryption bool) (*Made, error) {
	return WriteWith(dir, name, Options{Curve: curve, Encryption: encryption, Life: Life})
}

// Options describe new keys.
type Options struct {
	Curve      identity.Curve
	Encryption bool          // also make an RSA key pair
	Life       time.Duration // of the certificate
	// Protect encrypts a private key before it is written. It may be nil.
	Protect func(keyPEM string) (string, error)
}

// WriteWith is Write with more choices.
func WriteWith(dir, name string, o Options) (*Made, error) {
	who, err := identity.NewMember(name, o.Curve, time.Now()) // a user's key has the same form
	if err != nil {
		return nil, fmt.Errorf("make key: %w", err)
	}
	if o.Life != Life {
		who.CertDER, err = withNewDates(who.CertDER, who.Key, o.Life)
		if err != nil {
			return nil, err
		}
		who.CertPEM = identity.CertPEM(who.CertDER)
	}
	names := withPrefix(name)
	files := []newFile{{names.Key, who.KeyPEM, privateMode}, {names.Certificate, who.CertPEM, 0o644}}
	if o.Encryption {
		private, public, err := identity.NewEncryptionKey()
		if err != nil {
			return nil, fmt.Errorf("make encryption key: %w", err)
		}
		files = append(files, newFile{names.EncryptionKey, private, privateMode}, newFile{names.PublicEncryptionKey, public, 0o644})
	}
	for i, f := range files {
		if o.Protect != nil && f.mode == privateMode {
			files[i].content, err = o.Protect(f.content)
		}
		if err != nil {
			return nil, err
		}
	}
	return writeAll(dir, who.CertDER, files)
}

// AddEncryptionKey makes the RSA key pair of a member who has none, and returns its public half and the new files.
// protect is as in Options. If a file already exists, the error wraps fs.ErrExist and nothing is written.
func (f Files) AddEncryptionKey(protect func(keyPEM string) (string, error)) (public string, written []string, err error) {
	private, public, err := identity.NewEncryptionKey()
	if err == nil && protect != nil {
		private, err = protect(private)
	}
	if err != nil {
		return "", nil, err
	}
	files := []newFile{{filepath.Base(f.EncryptionKey), private, privateMode}, {filepath.Base(f.PublicEncryptionKey), public, 0o644}}
	err = writeNew(filepath.Dir(f.EncryptionKey), files, &written)
	return public, written, err
}

// WritePublic is Write for keys that are kept elsewhere. It writes a self-signed certificate, and the
// public encryption key (PEM) unless that is empty.
func WritePublic(dir, name string, key crypto.Signer, encryptionKey string, life time.Duration) (*Made, error) {
	// Commands prefer files, so they would use an old key in place of the new one.
	old := withPrefix(filepath.Join(dir, name))
	if exists(old.Key) {
		return nil, fmt.Errorf("%s: %w", old.Key, os.ErrExist)
	}
	if encryptionKey != "" && exists(old.EncryptionKey) {
		return nil, fmt.Errorf("%s: %w", old.EncryptionKey, os.ErrExist)
	}
	der, err := selfSign(&x509.Certificate{Subject: pkix.Name{CommonName: name}, BasicConstraintsValid: true, IsCA: true}, key, life)
	if err != nil {
		return nil, fmt.Errorf("make certificate: %w", err)
	}
	names := withPrefix(name)
	files := []newFile{{names.Certificate, identity.CertPEM(der), 0o644}}
	if encryptionKey != "" {
		files = append(files, newFile{names.PublicEncryptionKey, encryptionKey, 0o644})
	}
	return writeAll(dir, der, files)
}

func writeAll(dir string, certDER []byte, files []newFile) (*Made, error) {
	made := &Made{ID: string(identity.MemberIDOf(certDER))}
	if err := writeNew(dir, files, &made.Files); err != nil {
		return nil, err
	}
	return made, nil
}

// privateMode marks the files with private keys.
const privateMode = 0o600

type newFile struct {
	name, content string
	mode          os.FileMode
}

// writeNew writes files that must not exist yet. After an error it removes the files that
// it has written.
func writeNew(dir string, files []newFile, written *[]string) (err error) {
	if err := wholefile.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make directory: %w", err)
	}
	defer func() {
		if err != nil {
			for _, name := range *written {
				_ = os.Remove(name)
			}
		}
	}()
	for _, f := range files {
		path := filepath.Join(dir, f.name)
		err := wholefile.Create(path, []byte(f.content), f.mode)
		if err != nil {
			return fmt.Errorf("write key: %w", err)
		}
		*written = append(*written, path)
	}
	return nil
}

// Read returns the certificate with its chain, and the private key, as PEM. If the certificate's
// file is missing, the error is an *fs.PathError with its name.
func Read(name string) (cert, key []byte, err error) { return ReadPair(Names(name)) }

// ReadPair is Read for files with any names. They may be one file.
func ReadPair(certFile, keyFile string) (cert, key []byte, err error) {
	if cert, err = textfile.ReadPEM(certFile); err != nil {
		return nil, nil, fmt.Errorf("read certificate: %w", err)
	}
	if key, err = ReadKey(keyFile); err != nil {
		return nil, nil, fmt.Errorf("read private key: %w", err)
	}
	if cert, key, err = anykey.Pair(cert, key); err != nil {
		return nil, nil, fmt.Errorf("read certificate of %s: %w", keyFile, textfile.Named(certFile, err))
	}
	return cert, key, nil
}

// ReadKey returns the private key of a file as PEM.
func ReadKey(file string) ([]byte, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return nil, err
	}
	key, err := anykey.Private(text)
	if err != nil {
		return nil, textfile.Named(file, err)
	}
	return anykey.PrivatePEM(key)
}
