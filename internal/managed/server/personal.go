package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"

	"synod/internal/managed/model"
	"synod/internal/managed/portal"
	"synod/internal/net/forward"
)

// RunPersonal serves the portal of one service that others run, to the account of this process only. It calls started with
// the address of the pages, and serves until ctx ends. It uses neither Options.Data nor TLS, and leaves no file behind.
func (s *Server) RunPersonal(ctx context.Context, name string, a model.Attachment, started func(address string) error) (err error) {
	listener, err := forward.Listen(ctx, s.Config.Listen)
	if errors.Is(err, forward.ErrNotLoopback) {
		return portal.ErrNotLoopback
	}
	if err != nil {
		return err
	}
	defer listener.Close()
	s.personal = true
	s.Data, err = os.MkdirTemp("", "synod-portal-")
	if err != nil {
		return fmt.Errorf("temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.Data)) }()
	r := &running{url: "http://" + listener.Addr().String(), log: s.log}
	defer func() { err = errors.Join(err, r.close()) }()
	_, err = s.open(ctx, r)
	if err != nil {
		return err
	}
	err = r.api.AttachPersonal(ctx, name, a)
	if err != nil {
		return err
	}
	err = started(r.url + "/portal/networks/" + name)
	if err != nil {
		return err
	}
	return s.serve(ctx, r, listener)
}

// keepPersonal makes web serve only the pages, and only to this account. They need no sign-in, so a web site whose
// name leads to this address must not get them either.
func keepPersonal(web *http.Server, pages http.Handler, at net.Addr) {
	web.Handler = forward.IfAddressed(at, func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Authorization") // with a token, the portal would not check the origin
		pages.ServeHTTP(w, r)
	})
	forward.KeepToOwnAccount(web, "portal", "Run synod portal in your own account.")
}
