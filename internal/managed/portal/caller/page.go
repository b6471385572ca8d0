//go:build js && wasm

package caller

import (
	"context"
	"encoding/json"
	"errors"
	"syscall/js"
)

// Offer sets globalThis.synodCall(request, exchange, sign, done). The request and the argument of done are JSON.
func Offer() {
	js.Global().Set("synodCall", js.FuncOf(func(_ js.Value, args []js.Value) any {
		go func() {
			text, err := callJSON(args[0].String(), awaited(args[1]), awaited(args[2]))
			if err != nil {
				text, _ = json.Marshal(map[string]string{"error": err.Error()}) // strings only
			}
			args[3].Invoke(string(text))
		}()
		return nil
	}))
}

func callJSON(text string, exchange, sign pageFunc) ([]byte, error) {
	var r request
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		return nil, err
	}
	resp, err := call(context.Background(), &r, exchange, sign)
	if err != nil {
		return nil, err
	}
	return json.Marshal(resp)
}

// awaited wraps an asynchronous function of the page from bytes to bytes.
func awaited(f js.Value) pageFunc {
	array := js.Global().Get("Uint8Array")
	return func(in []byte) ([]byte, error) {
		results := make(chan js.Value, 1)
		settled := js.FuncOf(func(_ js.Value, args []js.Value) any {
			results <- args[0]
			return nil
		})
		defer settled.Release()
		arg := array.New(len(in))
		js.CopyBytesToJS(arg, in)
		f.Invoke(arg).Call("then", settled, settled)
		result := <-results
		if !result.InstanceOf(array) {
			return nil, errors.New(result.Get("message").String())
		}
		out := make([]byte, result.Length())
		js.CopyBytesToGo(out, result)
		return out, nil
	}
}
