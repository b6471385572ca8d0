package backupstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Policy lists the stores that a client of the managed service may use.
type Policy struct {
	Named map[string]Store // stores with the address "store:<name>"
	Roots []string         // file: addresses must be below one of these directories; empty: none allowed
	S3    bool             // allows any s3: address

	// MustExist refuses a file: address whose directory is missing, instead of creating it.
	MustExist bool

	// Keys returns the keys that an s3: address names with the parameter credentials, where keys are
	// kept apart from addresses. Nil: no address may have this parameter.
	// It is called again for each request to the store.
	Keys func(name string) (Keys, error)

	// Ambient allows the parameter auth, which uses the credentials of this process. Set it only for addresses that
	// the owner of the process has written, never for those of a client.
	Ambient bool
}

const defaultAddress = "store:default"

// HasDefault reports whether there is a store for the empty address.
func (p Policy) HasDefault() bool {
	_, err := p.open(defaultAddress)
	return err == nil
}

// Open returns the store at an address. "" stands for store:default. The forms are:
//
//	store:<name>
//	file:///<directory>
//	s3://<access key>:<secret key>@<bucket>/<prefix>?endpoint=<host>&region=<region>&insecure=true
//	s3://<bucket>/<prefix>?auth=<source of ambient credentials>
//
// Temporary keys also need the parameter sessionToken.
// The endpoint may also be a URL, as other S3 clients accept it. http:// means a connection
// without TLS, as does insecure=true. Errors never contain the address, because it may contain
// a secret. With the parameter asOf=<time>, a bucket is opened as of that time.
func (p Policy) Open(address string) (Store, error) {
	st, err := p.open(cmp.Or(address, defaultAddress))
	if err != nil {
		return nil, err
	}
	_, query, _ := strings.Cut(address, "?")
	return asOf(st, query)
}

func (p Policy) open(address string) (Store, error) {
	if name, ok := strings.CutPrefix(address, "store:"); ok {
		name, _, _ = strings.Cut(name, "?"+asOfParameter+"=")
		if st, ok := p.Named[name]; ok {
			return st, nil
		}
		return nil, fmt.Errorf("unknown backup store %q; available: %s", name, p.names())
	}
	u, err := url.Parse(address)
	// Amazon's secret keys often have a slash. It ends the host, and makes the rest a prefix, which errors show.
	if strings.HasPrefix(address, "s3://") && strings.Contains(address, "@") && (err != nil || u.User == nil && strings.Contains(u.Host, ":")) {
		return nil, errors.New("invalid address of the backup store: in its keys, write / as %2F, ? as %3F, # as %23 and % as %25")
	}
	if err != nil {
		return nil, errors.New("invalid address of the backup store: use store:NAME, file:///DIRECTORY or s3://BUCKET/PREFIX")
	}
	switch u.Scheme {
	case "file":
		return p.openFile(u)
	case "s3":
		return p.openS3(u)
	}
	return nil, fmt.Errorf("the address of a backup store begins with store:, file: or s3:, not with %q; available named stores: %s", u.Scheme, p.names())
}

func (p Policy) names() string {
	var names []string
	for n := range p.Named {
		names = append(names, "store:"+n)
	}
	slices.Sort(names)
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}

func (p Policy) openFile(u *url.URL) (Store, error) {
	if u.Host != "" && u.Host != "localhost" {
		return nil, errors.New("invalid file: address: use three slashes and an absolute path, such as file:///backups/mine")
	}
	dir := u.Path
	if name := strings.TrimPrefix(dir, "/"); filepath.VolumeName(name) != "" {
		dir = name // on Windows: file:///C:/backups
	}
	dir = filepath.Clean(filepath.FromSlash(dir))
	for _, root := range p.Roots {
		if root == "/" {
			root = filepath.VolumeName(dir) + root
		}
		if !within(dir, root) {
			continue
		}
		if p.MustExist {
			if _, err := os.Stat(dir); err != nil { //nolint:gosec // it is below an allowed root
				return nil, fmt.Errorf("backup directory: %w", err)
			}
		}
		return OpenDir(dir)
	}
	return nil, errors.New("this directory is not allowed for backups: use a directory below one of backup.roots in the server's configuration")
}

// within reports whether dir is root or below it. It resolves symbolic links first, so that a
// link cannot lead out of root.
func within(dir, root string) bool {
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return false
	}
	rest := ""
	for {
		real, err := filepath.EvalSymlinks(dir)
		if err == nil {
			dir = filepath.Join(real, rest)
			break
		}
		if dir == filepath.Dir(dir) {
			return false
		}
		rest = filepath.Join(filepath.Base(dir), rest)
		dir = filepath.Dir(dir)
	}
	rel, err := filepath.Rel(root, dir)
	return err == nil && filepath.IsLocal(rel)
}

func (p Policy) openS3(u *url.URL) (Store, error) {
	if !p.S3 {
		return nil, fmt.Errorf("this server does not allow s3: addresses: use a named store, or set backup.s3 in the server's configuration; available named stores: %s", p.names())
	}
	q := u.Query()
	cfg := S3{
		Endpoint: q.Get("endpoint"), Bucket: u.Host, Prefix: u.Path, Region: q.Get("region"),
		Plain: q.Get("insecure") == "true",
	}
	if host, ok := strings.CutPrefix(cfg.Endpoint, "http://"); ok {
		cfg.Endpoint, cfg.Plain = host, true
	}
	cfg.Endpoint = strings.TrimSuffix(strings.TrimPrefix(cfg.Endpoint, "https://"), "/")
	cfg.Endpoint = cmp.Or(cfg.Endpoint, "s3.amazonaws.com")
	var err error
	cfg.Source, err = p.keySource(u)
	if err != nil {
		return nil, err
	}
	return OpenS3(cfg)
}

// SessionTokenParameter is the parameter of an s3: address with the session token of its keys.
const SessionTokenParameter = "sessionToken"

// KeysIn returns the keys that are written in an s3: address.
func KeysIn(u *url.URL) Keys {
	secret, _ := u.User.Password()
	// Tokens have plus signs, which a query turns into spaces.
	token := strings.ReplaceAll(u.Query().Get(SessionTokenParameter), " ", "+")
	return Keys{Access: u.User.Username(), Secret: secret, SessionToken: token}
}

// keySource returns the source of the keys for an s3: address.
func (p Policy) keySource(u *url.URL) (KeySource, error) {
	q, written := u.Query(), KeysIn(u)
	name := q.Get("credentials")
	switch {
	case q.Has("auth") && !p.Ambient:
		return nil, fmt.Errorf("the parameter auth would use the server's own credentials, which only its administrator may choose, in backup.stores: "+
			"use a named store, or keys of your own; available named stores: %s", p.names())
	case q.Has("auth") && (u.User != nil || name != "" || written.SessionToken != ""):
		return nil, errors.New("the address of the backup store has both keys and the parameter auth: remove one of them")
	case q.Has("auth"):
		return ambientSource(q)
	case written.SessionToken != "" && (written.Access == "" || written.Secret == ""):
		return nil, errors.New("the address of the backup store has a session token without its keys: use s3://ACCESSKEY:SECRETKEY@BUCKET?sessionToken=TOKEN")
	case name == "":
		return fixed(written), nil
	case p.Keys == nil:
		return nil, errors.New("the address of the backup store has the parameter credentials, which this server does not use: put the keys before the bucket, s3://ACCESSKEY:SECRETKEY@BUCKET")
	}
	_, err := p.Keys(name)
	if err != nil {
		return nil, fmt.Errorf("keys of the backup store: %w", err)
	}
	return func(context.Context) (Keys, error) { return p.Keys(name) }, nil
}
