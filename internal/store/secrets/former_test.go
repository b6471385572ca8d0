package secrets

import (
	"encoding/base64"
	"errors"
	"slices"
	"testing"
)

// The vector was made with libsodium and Python, for a threshold of 2.
func TestSharesOfTheFormerFormatCombine(t *testing.T) {
	decode := func(text string) []byte {
		b, _ := base64.StdEncoding.DecodeString(text)
		return b
	}
	const box = "Fk2+IVrR1st5NpqSVQUBCKRYVI8S8V1hSiB8Q4nvXoUgECYTPkVMS8KuokLaSZMbaWcc4qz/O6QisvpIYkSJ7x7IsY8Z3muqgxLDOZ1d7V4="
	wrapped := decode("2rsMhbw7UFjLfS1Z7vdhpgAAAAAAAAAAAAAAAIASNrnw6sYL594osqPWnT13hBZzEWIp+QISEn7PHLMX")
	var shares []Share
	for _, point := range []string{
		"AeD03n3P5scQyPWe3YY0JK8ZxKgfCxN77hEHzvwbhGNX",
		"AitJ1nUh9xRm2TEXrmCGXR/jtbeulngklMy1Vaykt7po",
		"A5siJ4R7+Ky91oSZdsvog4a1mkvBFKgRS4fb1Zw4pgR9",
	} {
		s, err := ParseShare(decode(point + box))
		if err != nil {
			t.Fatal(err)
		}
		shares = append(shares, s)
	}
	changed := shares[0]
	changed.former[5] ^= 1
	for i, x := range []struct {
		shares []Share
		wrong  []int
	}{
		{shares, nil},
		{[]Share{changed, shares[2], shares[1]}, []int{0}},
		{[]Share{shares[0], {x: 2}, shares[2]}, []int{1}},
	} {
		secret, wrong, err := OpenWrapped(x.shares, 2, wrapped)
		if err != nil || secret.Bytes() != [Size]byte{7} || !slices.Equal(wrong, x.wrong) {
			t.Errorf("case %d: wrong %v, %v", i, wrong, err)
		}
	}
	if _, _, err := OpenWrapped([]Share{changed, shares[1]}, 2, wrapped); !errors.Is(err, ErrShares) {
		t.Errorf("one valid share: %v", err)
	}
}
