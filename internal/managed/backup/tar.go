package backup

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
)

// WriteTar writes a backup as a tar archive: its directory, with the manifest first. It reads each file
// once, and returns an error that wraps ErrDamaged if one does not match the manifest. The archive is
// not complete then.
func WriteTar(ctx context.Context, st Store, m *Manifest, w io.Writer) error {
	out := tar.NewWriter(w)
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return err
	}
	header := func(name string, size int64) error {
		return out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: m.Name + "/" + name, Size: size, Mode: 0o600, ModTime: m.UpdatedAt})
	}
	if err := header(manifestName, int64(len(text))); err != nil {
		return err
	}
	if _, err := out.Write(text); err != nil {
		return err
	}
	for _, f := range m.Files {
		if err := header(f.Path, f.SizeBytes); err != nil {
			return err
		}
		if err := writeFile(ctx, st, m.Name, f, out); err != nil {
			return err
		}
	}
	return out.Close()
}

func writeFile(ctx context.Context, st Store, name string, f File, w io.Writer) error {
	r, err := st.Get(ctx, name+"/"+f.Path)
	if err != nil {
		return err
	}
	defer r.Close()
	sum := sha256.New()
	n, err := io.Copy(io.MultiWriter(w, sum), io.LimitReader(r, f.SizeBytes))
	if err != nil {
		return err
	}
	if n != f.SizeBytes || hex.EncodeToString(sum.Sum(nil)) != f.SHA256 {
		return fmt.Errorf("%w: %s does not match the manifest", ErrDamaged, f.Path)
	}
	return nil
}
