// Command plain-bench is a service of net/http with its data in a map, for synod bench to compare
// with. It responds like internal/lab/bench/mixed.js, and prints its address.
//
//	plain-bench CERTIFICATE KEY
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"
)

func main() {
	fmt.Fprintln(os.Stderr, "plain-bench:", serve(os.Args[1:]))
	os.Exit(1)
}

func serve(args []string) error {
	if len(args) != 2 {
		return errors.New("want the files of a certificate and its key")
	}
	var data sync.Map
	value := func(key string) []byte {
		stored, _ := data.Load(key)
		b, _ := stored.([]byte)
		return b
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /app/fill", func(http.ResponseWriter, *http.Request) {
		for i := range 1000 {
			data.Store(strconv.Itoa(i), fmt.Appendf(nil, "%032d", i))
		}
	})
	mux.HandleFunc("GET /app/sum", func(w http.ResponseWriter, _ *http.Request) {
		bytes := 0
		for i := range 1000 {
			bytes += len(value(strconv.Itoa(i)))
		}
		fmt.Fprintf(w, `{"bytes":%d}`, bytes)
	})
	mux.HandleFunc("POST /app/store", func(_ http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			data.Store(r.URL.RawQuery, body)
		}
	})
	mux.HandleFunc("GET /app/load", func(w http.ResponseWriter, r *http.Request) {
		body := value(r.URL.RawQuery)
		w.Header().Set("Content-Type", "application/octet-stream")
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body) // the client notices
	})
	l, err := (&net.ListenConfig{}).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stdout, l.Addr())
	return (&http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}).ServeTLS(l, args[0], args[1])
}
