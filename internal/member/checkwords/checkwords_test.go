package checkwords

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"synod/internal/base/sha256hex"
)

func spoken(t *testing.T, digits string) string {
	t.Helper()
	words, err := Of(digits)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(words, " ")
}

func TestListIsThatOfBIP39(t *testing.T) {
	const want = "2f5eed53a4727b4bf8880d8f3f199efc90e58503646d9ff8eff3a2ed3b24dbda"
	got := sha256hex.Sum([]byte(english))
	if got != want {
		t.Errorf("english.txt has the SHA-256 %s, want %s", got, want)
	}
}

func TestWordsAreThoseOfThePortal(t *testing.T) {
	text, err := os.ReadFile("testdata/vectors.json")
	if err != nil {
		t.Fatal(err)
	}
	var vectors []struct{ Digits, Words string }
	err = json.Unmarshal(text, &vectors)
	if err != nil || len(vectors) == 0 {
		t.Fatalf("%d vectors: %v", len(vectors), err)
	}
	for _, v := range vectors {
		got := spoken(t, v.Digits)
		if got != v.Words {
			t.Errorf("%s: got %q, want %q", v.Digits, got, v.Words)
		}
	}
}

// The code of a member's keys has 16 bytes, and that of a service 12.
func TestEveryBitChangesTheWords(t *testing.T) {
	for _, size := range []int{16, 12} {
		seen := map[string]bool{spoken(t, strings.Repeat("00", size)): true}
		for bit := range 8 * size {
			code := make([]byte, size)
			code[bit/8] = 1 << (bit % 8)
			words := spoken(t, hex.EncodeToString(code))
			if seen[words] {
				t.Errorf("%x has the words of another code: %s", code, words)
			}
			seen[words] = true
		}
	}
}

func TestOnlyDigitsHaveWords(t *testing.T) {
	for _, text := range []string{"none", "abc"} {
		words, err := Of(text)
		if err == nil {
			t.Errorf("%q has the words %q", text, words)
		}
	}
}
