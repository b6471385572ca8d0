package wire

import (
	"fmt"
	"testing"
)

func TestWrongValueOfARecordIsNamedWithoutATypeOfGo(t *testing.T) {
	for text, want := range map[string]string{
		`{"applicationClaims":{}}`:           `applicationClaims: the JSON is an object, want a list`,
		`{"applicationClaims":[{"kind":5}]}`: `applicationClaims: "[0].kind" is 5, want a text in quotes`,
		`{"metadata":{"tags":"eu"}}`:         `metadata: "tags" is "eu", want a list`,
	} {
		_, err := ParseRecord([]byte(text))
		if fmt.Sprint(err) != want {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
