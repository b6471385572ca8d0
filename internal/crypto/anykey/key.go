package anykey

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"synod/internal/base/textfile"
)

// blocksOf returns the PEM blocks of a file. Without any, the error says what the file is instead.
func blocksOf(file []byte, want string) ([]*pem.Block, error) {
	text, err := textfile.PEM(file)
	if err != nil {
		return nil, err
	}
	var blocks []*pem.Block
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}
	text = bytes.TrimSpace(text)
	begins := func(prefix string) bool { return bytes.HasPrefix(text, []byte(prefix)) }
	switch ssh := begins("ssh-") || begins("ecdsa-sha2-"); {
	case blocks != nil:
		return blocks, nil
	case ssh && want == wantPublic:
		return nil, convert("the key is in the format of OpenSSH", "ssh-keygen -e -m PKCS8 -f FILE > public.pem")
	case ssh:
		return nil, fmt.Errorf("the file is a public key of OpenSSH, not a %s%s", want, makeOne(want))
	case begins("---- BEGIN SSH2 PUBLIC KEY") && want == wantPublic:
		return nil, convert("the key is in the format of SSH2", "ssh-keygen -i -f FILE > key.pub && ssh-keygen -e -m PKCS8 -f key.pub > public.pem")
	case begins("PuTTY-User-Key-File"):
		return nil, convert("the key is in the format of PuTTY", "puttygen FILE -O private-openssh -o key.pem")
	case begins("{") && bytes.Contains(text, []byte(`"kty"`)) && want != wantCertificate:
		create, encoding := "createPrivateKey", "pkcs8"
		if want == wantPublic {
			create, encoding = "createPublicKey", "spki"
		}
		return nil, convert("the file is a JSON Web Key, not PEM", fmt.Sprintf(
			`node -p 'crypto.%s({key: JSON.parse(fs.readFileSync(0)), format: "jwk"}).export({type: "%s", format: "pem"})' < FILE > key.pem`, create, encoding))
	case len(text) == 0:
		return nil, fmt.Errorf("the file is empty: want a %s", want)
	}
	return nil, fmt.Errorf("not a PEM %s: it has no line that begins with -----BEGIN", want)
}

// What a file is read for.
const (
	wantCertificate = "certificate"
	wantPrivate     = "private key"
	wantPublic      = "public key"
)

func convert(cause, command string) error {
	return &textfile.FormatError{Cause: cause, Command: command}
}

// makeOne returns advice for somebody who has only a key.
func makeOne(want string) string {
	if want != wantCertificate {
		return ""
	}
	return "; make one for a PEM key with: openssl req -x509 -key key.pem -subj /CN=name -days 365 -out cert.pem"
}

// other returns the error for a file with other blocks than the wanted one.
func other(blocks []*pem.Block, want string) error {
	kind := blocks[len(blocks)-1].Type // parameters come first
	return fmt.Errorf("no PEM block of type %s: the file has a block of type %.40q%s", strings.ToUpper(want), kind, makeOne(want))
}

// Private returns the first private key of a file: ECDSA, RSA or Ed25519. Errors have no part of it.
func Private(file []byte) (crypto.Signer, error) {
	blocks, err := blocksOf(file, wantPrivate)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		switch {
		case block.Type == "OPENSSH PRIVATE KEY":
			return nil, convert("the key is in the format of OpenSSH", "cp FILE key.pem && ssh-keygen -p -N '' -m PKCS8 -f key.pem")
		case block.Type == "ENCRYPTED PRIVATE KEY", strings.Contains(block.Headers["Proc-Type"], "ENCRYPTED"):
			return nil, convert("the key is encrypted with a passphrase", "openssl pkey -in FILE -out key.pem")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			return parsePrivate(block.Bytes)
		}
	}
	return nil, other(blocks, wantPrivate)
}

// parsePrivate tries each syntax, because tools and people give blocks the wrong type.
func parsePrivate(der []byte) (crypto.Signer, error) {
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key, nil
	}
	key, _ := x509.ParsePKCS8PrivateKey(der) // its errors may have bytes of the key
	if signer, ok := key.(crypto.Signer); ok {
		return signer, nil
	}
	if bytes.Contains(der, []byte(primeField)) {
		return nil, convert("the key has the parameters of its curve instead of its name", "openssl pkey -in FILE -ec_param_enc named_curve -out key.pem")
	}
	return nil, errors.New("the key is damaged, or of an unsupported kind: " + supported + ". openssl pkey -noout -text_pub -in FILE shows its kind")
}

// primeField is the identifier that the parameters of a curve begin with (RFC 3279, section 2.3.5).
const primeField = "\x06\x07\x2a\x86\x48\xce\x3d\x01\x01"

const supported = "use ECDSA on P-256, P-384 or P-521; users may also have RSA or Ed25519"

// Public returns the first public key of a file as PEM, in the form of X.509.
func Public(file []byte) ([]byte, error) {
	blocks, err := blocksOf(file, wantPublic)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		if block.Type != "PUBLIC KEY" && block.Type != "RSA PUBLIC KEY" {
			continue
		}
		der := block.Bytes
		if key, err := x509.ParsePKCS1PublicKey(der); err == nil {
			if der, err = x509.MarshalPKIXPublicKey(key); err != nil {
				return nil, err
			}
		}
		return pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), nil
	}
	for _, block := range blocks {
		switch {
		case block.Type == "OPENSSH PRIVATE KEY":
			return nil, convert("the file contains a private key of OpenSSH, which is never sent", "ssh-keygen -e -m PKCS8 -f FILE > public.pem")
		case strings.HasSuffix(block.Type, "PRIVATE KEY"):
			return nil, convert("no PEM block of type PUBLIC KEY: the file contains a private key, which is never sent", "openssl pkey -in FILE -pubout -out public.pem")
		case block.Type == "CERTIFICATE":
			return nil, convert("no PEM block of type PUBLIC KEY: the file is a certificate", "openssl x509 -in FILE -pubkey -noout > public.pem")
		}
	}
	return nil, other(blocks, wantPublic)
}
