// Package config reads a node's configuration file. The file has the JSON format of CCF's
// nodes (CCF: doc/host_config_schema/cchost_config.json), with the same keys, units and
// defaults.
//
// The package reads this file and the files that it names. It does not open sockets, create
// directories or read environment variables.
//
// Invariants:
//   - A Config that Load or Parse returned has passed Validate.
//   - All faults of a file are reported in one *Error, each with its JSON path.
//   - Unknown keys are refused where CCF's schema refuses them, and have a Finding
//     elsewhere. Duplicate keys,
//     keys in the wrong case, and data after the JSON value are always refused.
//   - A key of CCF 3 to 7 that does not work as it does there has one Finding. releases.go
//     lists these keys.
//   - Of command.start, command.join and command.recover, only the selected one
//     is read, as in CCF.
//   - Where CCF's template writes an empty string for a value that is not set,
//     an empty string means "absent".
//
// The package starts no goroutine. A *Config is safe for concurrent reads.
//
// To add a key:
//
//  1. Add a field to a type in config.go, network.go or command.go. Its comment is the key's
//     description in docs/reference/configuration.md.
//  2. Read the key in parse.go, network.go or command.go, where the other keys of its object
//     are read.
//  3. If it has a default, add that to default.go. If its value has to fit other keys, check
//     that in validate.go.
//  4. Run make tidy, which writes docs/reference/configuration.md.
//
// Reading order: config.go, default.go, large_files.go, parse.go, network.go, command.go, reader.go,
// value.go, unit.go, validate.go, load.go, publish.go, files.go, translate.go, releases.go.
package config
