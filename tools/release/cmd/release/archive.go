package main

import (
	"archive/tar"
	"archive/zip"
	"compress/flate"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"synod/tools/release/stage"
)

// topDir is the one directory in an archive.
func topDir(s stage.Stage) string { return fmt.Sprintf("synod-%s-%s-%s", s.Version, s.OS, s.Arch) }

func archiveName(s stage.Stage) string { return topDir(s) + extension(s) }

func extension(s stage.Stage) string {
	if s.OS == "windows" {
		return ".zip"
	}
	return ".tar.gz"
}

// archive packs a stage into a file in dist. All its files are in one directory, which has the same name.
func archive(s stage.Stage, directory, dist string) error {
	files, err := s.Files()
	if err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(dist, directory+extension(s))) //nolint:gosec // a file of the release
	if err != nil {
		return err
	}
	pack := packTar
	if s.OS == "windows" {
		pack = packZip
	}
	return errors.Join(pack(f, s, directory+"/", files), f.Close())
}

func packTar(w io.Writer, s stage.Stage, top string, files []stage.File) error {
	packed, err := gzip.NewWriterLevel(w, gzip.BestCompression)
	if err != nil {
		return err
	}
	all := tar.NewWriter(packed)
	for _, f := range files {
		info, err := os.Stat(f.Path)
		if err != nil {
			return err
		}
		header := &tar.Header{
			Typeflag: tar.TypeReg, Name: top + f.Name, Size: info.Size(), Mode: int64(f.Mode), ModTime: s.Time, Format: tar.FormatUSTAR,
		}
		if err := all.WriteHeader(header); err != nil {
			return err
		}
		if err := copyFile(all, f.Path); err != nil {
			return err
		}
	}
	return errors.Join(all.Close(), packed.Close())
}

func packZip(w io.Writer, s stage.Stage, top string, files []stage.File) error {
	all := zip.NewWriter(w)
	all.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.BestCompression) })
	for _, f := range files {
		header := &zip.FileHeader{Name: top + f.Name, Method: zip.Deflate, Modified: s.Time}
		header.SetMode(f.Mode)
		entry, err := all.CreateHeader(header)
		if err != nil {
			return err
		}
		if err := copyFile(entry, f.Path); err != nil {
			return err
		}
	}
	return all.Close()
}

func copyFile(w io.Writer, name string) error {
	f, err := os.Open(name) //nolint:gosec // a file of the build
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}
