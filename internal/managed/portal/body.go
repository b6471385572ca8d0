package portal

import (
	"errors"
	"fmt"
	"io"
	"net/http"

	"synod/internal/base/textfile"
)

// decode reads a JSON body of at most limit bytes. It refuses a key that appears twice: a gateway may take
// the first value, and encoding/json would take the last.
func decode(w http.ResponseWriter, r *http.Request, limit int64, v any) error {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	if err != nil {
		return err
	}
	body, err = textfile.JSONBody(body)
	if err != nil {
		return err
	}
	return textfile.UnmarshalUnique(body, v)
}

// invalidBody is the response to an error of decode. It shows no value of the body, which may be a secret.
func invalidBody(err error, message string) *problem {
	if twice, ok := errors.AsType[*textfile.KeyError](err); ok {
		message = fmt.Sprintf("The key %.100q appears twice in the request body. Remove one.", twice.Key)
	}
	return &problem{http.StatusBadRequest, "InvalidInput", message}
}
