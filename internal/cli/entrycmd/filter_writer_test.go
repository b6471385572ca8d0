package entrycmd

import "testing"

func TestWriterMustBeAWholeID(t *testing.T) {
	t.Parallel()
	for text, isWhole := range map[string]bool{
		"EA:9A:21:5F": false, "EA:9A:21:5F…": false, "9cccb96a84e6": false, "7b1e4c0a-52…": false,
		"123456789012": true, "dana@example.com": true, "7b1e4c0a-52d3-4f6e-9a10-3c2b1d0e9f87": true,
	} {
		_, err := parseWriter(text)
		if (err == nil) != isWhole {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
