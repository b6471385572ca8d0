package observer

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

// inBucket begins the path of an object of the bucket. Other paths are relative to the server's data directory.
const inBucket = "bucket:"

// file is a file of a node, of the server or of a store.
type file struct {
	path    string
	version string // changes with its bytes
	content
}

// readFiles returns the wanted files of the server's data directory and, with fromBucket, of the bucket. It leaves
// out those that go meanwhile.
func (o *Observer) readFiles(ctx context.Context, wanted func(path string) bool, fromBucket bool) (all []file, err error) {
	add := func(path, version string, read func() ([]byte, error)) error {
		if !wanted(path) {
			return nil
		}
		if o.files[path].version != version {
			b, err := read()
			if err != nil {
				return unlessGone(err)
			}
			o.files[path] = file{path, version, o.reader.read(b)}
		}
		all = append(all, o.files[path])
		return nil
	}
	data := os.DirFS(o.config.Data)
	err = fs.WalkDir(data, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return unlessGone(err)
		}
		info, err := d.Info()
		if err != nil {
			return unlessGone(err)
		}
		return add(filepath.ToSlash(path), fmt.Sprint(info.Size(), info.ModTime()), func() ([]byte, error) { return fs.ReadFile(data, path) })
	})
	if err != nil || !fromBucket {
		return all, err
	}
	objects, err := o.listBucket(ctx)
	for _, object := range objects {
		read := func() ([]byte, error) { return o.ReadObject(ctx, object.Key) }
		err = errors.Join(err, add(inBucket+object.Key, object.ETag, read))
	}
	return all, err
}

func unlessGone(err error) error {
	if err == nil || errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(err.Error(), "404 ") {
		return nil
	}
	return err
}

type object struct{ Key, ETag string }

func (o *Observer) listBucket(ctx context.Context) (all []object, err error) {
	for {
		text, _, err := Send(ctx, o.plain, http.MethodGet, o.config.Bucket+"?list-type=2&start-after="+url.QueryEscape(last(all).Key), "", nil)
		if err != nil {
			return nil, err
		}
		var page struct {
			Contents    []object
			IsTruncated bool
		}
		err = xml.Unmarshal(text, &page)
		all = append(all, page.Contents...)
		if err != nil || !page.IsTruncated {
			return all, err
		}
	}
}
