package provision

import (
	"context"

	"synod/internal/managed/backup"
	"synod/internal/managed/model"
)

// FolderStore is a backup store for networks that must not read each other's backups. Its own methods
// refuse to work: only the stores that it returns have files.
type FolderStore interface {
	backup.Store
	// Of returns the folder for a network. Networks that may read each other's backups share one.
	Of(network model.NetworkID) backup.Store
	// Folders returns all folders.
	Folders(ctx context.Context) ([]backup.Store, error)
}

// StoreOf returns the part of a store that a network may use.
func StoreOf(st backup.Store, network model.NetworkID) backup.Store {
	if f, ok := st.(FolderStore); ok {
		return f.Of(network)
	}
	return st
}

func foldersOf(ctx context.Context, st backup.Store) ([]backup.Store, error) {
	if f, ok := st.(FolderStore); ok {
		return f.Folders(ctx)
	}
	return []backup.Store{st}, nil
}
