package pemfile

import (
	"fmt"

	"synod/internal/base/textfile"
	"synod/internal/crypto/trusted"
)

// ReadTrusted reads the file of --service-cert: the services that the user trusts. The list is never empty.
func ReadTrusted(file string) (trusted.List, error) {
	text, err := textfile.ReadPEM(file)
	if err != nil {
		return nil, fmt.Errorf("read service certificate: %w", err)
	}
	list, err := trusted.ParseList(text)
	return list, textfile.Named(file, err)
}
