package pemfile

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/text/unicode/norm"

	"synod/internal/base/hint"
	"synod/internal/base/textfile"
)

const (
	passphraseVariable = "SYNOD_KEY_PASSPHRASE" //nolint:gosec // the name of a variable
	// attemptsMax is how often a person may mistype a passphrase.
	attemptsMax = 3
)

// given returns the secret in a variable, or in the first line of the file that VARIABLE_FILE names.
// If neither is set, it returns nil.
func (r *Keyring) given(variable string) ([]byte, error) {
	return r.secrets.get(variable, func() ([]byte, error) {
		value, file := r.Getenv(variable), r.Getenv(variable+"_FILE")
		switch {
		case value != "" && file != "":
			return nil, fmt.Errorf("both %s and %[1]s_FILE are set: unset one of them", variable)
		case value != "":
			return []byte(value), nil
		case file == "":
			return nil, nil
		}
		text, err := textfile.Read(file)
		if err != nil { // not shown: it has the variable's value, which may be the secret by mistake
			return nil, fmt.Errorf("%s_FILE does not name a text file that you can read", variable)
		}
		line, _, _ := bytes.Cut(text, []byte("\n"))
		line = bytes.TrimSuffix(line, []byte("\r"))
		if len(line) == 0 {
			return nil, fmt.Errorf("%s_FILE: the first line of %s is empty", variable, file)
		}
		return line, nil
	})
}

// secret returns what a script has given in a variable, or else asks. what is a phrase such as "the PIN of alice".
func (r *Keyring) secret(variable, what string) (secret []byte, typed bool, err error) {
	secret, err = r.given(variable)
	if secret != nil || err != nil {
		return secret, false, err
	}
	secret, err = r.Ask("Enter " + what + ": ")
	if err == nil && len(secret) == 0 {
		err = errors.New("the answer is empty")
	}
	if err != nil {
		return nil, false, hint.Add(fmt.Errorf("ask for %s: %w", what, err),
			fmt.Sprintf("type it in a terminal. In a script, set %s_FILE to a file that has it, or set %[1]s", variable))
	}
	return secret, true, nil
}

// unlock decrypts a key. It first tries the passphrases that have opened others, so that a person types each once.
func (r *Keyring) unlock(file string, der []byte) (crypto.Signer, error) {
	for _, passphrase := range r.passphrases {
		key := decryptInAnyForm(der, passphrase)
		if key != nil {
			return key, nil
		}
	}
	for attempt := 1; ; attempt++ {
		passphrase, typed, err := r.secret(passphraseVariable, "the passphrase of "+file)
		if err != nil {
			return nil, err
		}
		key := decryptInAnyForm(der, passphrase)
		if key != nil {
			r.passphrases = append(r.passphrases, passphrase)
			return key, nil
		}
		if !typed || attempt == attemptsMax {
			return nil, hint.Add(fmt.Errorf("%s: wrong passphrase", file),
				"if it is right, the key is damaged or of an unsupported kind. Check it with: openssl pkey -noout -text_pub -in "+hint.Quote(file))
		}
		_, _ = fmt.Fprintln(r.Stderr, "Wrong passphrase.")
	}
}

// decryptInAnyForm tries a passphrase as it was given, and in both forms of Unicode. One system writes ä as one character,
// and another as a and two dots. A key is encrypted with the bytes that were given, so that OpenSSL opens it with these.
func decryptInAnyForm(der, passphrase []byte) crypto.Signer {
	forms := [][]byte{passphrase, norm.NFC.Bytes(passphrase), norm.NFD.Bytes(passphrase)}
	for i, form := range forms {
		if slices.ContainsFunc(forms[:i], func(tried []byte) bool { return bytes.Equal(tried, form) }) {
			continue
		}
		key := decrypt(der, form)
		if key != nil {
			return key
		}
	}
	return nil
}

// UsedPassphrase reports whether the command has decrypted a key.
func (r *Keyring) UsedPassphrase() bool { return len(r.passphrases) > 0 }

// NewPassphrase returns the passphrase for new keys. A person types it twice.
func (r *Keyring) NewPassphrase() ([]byte, error) {
	passphrase, typed, err := r.secret(passphraseVariable, "a passphrase for the new keys")
	if err != nil || !typed {
		return passphrase, err
	}
	again, err := r.Ask("Repeat the passphrase: ")
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(norm.NFC.Bytes(passphrase), norm.NFC.Bytes(again)) {
		return nil, errors.New("the passphrases differ, so nothing was written")
	}
	return passphrase, nil
}
