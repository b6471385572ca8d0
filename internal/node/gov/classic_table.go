package gov

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"synod/app"
	"synod/internal/store/tables"
)

// A form converts a stored value to the value in a response.
type form func(stored []byte) (any, error)

func asText(stored []byte) (any, error)   { return string(stored), nil }
func asBase64(stored []byte) (any, error) { return base64.StdEncoding.EncodeToString(stored), nil }
func asJSON(stored []byte) (any, error)   { return decodeNumbers(stored) }

// classicMaps and classicValues are the tables under /kv, beside the set
// tables.VirtualHostData. The lists are those of CCF 4 to 6, and do not grow. Tables that a
// constitution adds are not served: members may not expect that everyone can read them.
var (
	classicMaps = map[string]form{
		tables.MemberCerts: asText, tables.MemberEncryptionKeys: asText, tables.Members: asJSON, tables.MemberAcks: asJSON,
		tables.UserCerts: asText, tables.Users: asJSON,

		tables.Nodes: asJSON, tables.NodeEndorsedCertificates: asText, tables.NodeCodeIDs: asJSON,
		tables.SNPHostData: asJSON, tables.SNPMeasurements: asJSON, tables.SNPUVMEndorsements: asJSON,
		tables.SNPTCBVersions: asJSON, tables.VirtualMeasurements: asJSON,

		tables.Proposals: asBase64, tables.ProposalsInfo: asJSON,
		tables.GovHistory: asJSON, tables.COSEHistory: asJSON, tables.COSERecentProposals: asJSON,

		tables.Modules: asText, tables.ModulesBytecode: asBase64, tables.Endpoints: asJSON,

		tables.CACertBundles: asJSON, tables.JWTIssuers: asJSON, tables.JWTSigningKeys: asJSON,
		tables.JWTSigningCerts: asJSON, tables.JWTSigningKeyV1: asBase64, tables.JWTSigningKeyIssuer: asText,

		// Only a ledger from CCF has rows in these.
		tables.GovPrefix + "jwt.public_signing_keys": asBase64, tables.GovPrefix + "service.acme_certificates": asJSON,
	}
	classicValues = map[string]form{
		tables.Service: asJSON, tables.ServiceConfiguration: asJSON, tables.PreviousServiceIdentity: asJSON,
		tables.Constitution: asJSON, tables.JSRuntime: asJSON, tables.InterpreterFlush: asJSON, tables.ModulesVersion: asText,
	}
)

func tablePath(table string) string {
	return "/kv/" + strings.ReplaceAll(strings.TrimPrefix(table, tables.GovPrefix), ".", "/")
}

// classicTablePaths returns the paths of the tables that have many rows.
func classicTablePaths() []string {
	paths := []string{tablePath(tables.VirtualHostData)}
	for _, table := range sortedKeys(classicMaps) {
		paths = append(paths, tablePath(table))
	}
	return paths
}

func (g *gov) addClassicTables() {
	for _, table := range sortedKeys(classicMaps) {
		classicGet(g, tablePath(table), func(c *app.Context) (map[string]any, error) {
			return wholeTable(c.Tx(), table, classicMaps[table])
		}, "The rows of "+table+", by key")
	}
	classicGet(g, tablePath(tables.VirtualHostData), func(c *app.Context) ([]string, error) {
		all, err := wholeTable(c.Tx(), tables.VirtualHostData, asText)
		return sortedKeys(all), err
	}, "The keys of "+tables.VirtualHostData)
	for _, table := range sortedKeys(classicValues) {
		classicRead[json.RawMessage](g, tablePath(table), singleValue(table), "The value of "+table).Document(`{"responses": {
			"200": {"description": "The value", "content": {"application/json": {"schema": {}}}},
			"204": {"description": "The value is not set"},
			"default": {"$ref": "#/components/responses/default"}}}`)
	}
}

func wholeTable(tx app.Tx, table string, convert form) (map[string]any, error) {
	all := map[string]any{}
	var err error
	tx.ForEach(table, func(key, value []byte) bool {
		if all[string(key)], err = convert(value); err != nil {
			err = internal("table %s key %q: %s", table, key, err)
		}
		return err == nil
	})
	return all, err
}

func singleValue(table string) handler {
	return func(c *app.Context) error {
		stored, ok := c.Tx().Get(table, tables.UnitKey())
		if !ok {
			c.Status(204)
			return nil
		}
		value, err := classicValues[table](stored)
		if err != nil {
			return internal("table %s: %s", table, err)
		}
		return c.JSON(value)
	}
}

// classicKey is a key of a token issuer. Cert is empty, as in CCF 6: the table has only keys.
type classicKey struct {
	Cert      string       `json:"cert"`
	Issuer    string       `json:"issuer"`
	PublicKey tables.Bytes `json:"public_key"` // DER
}

func classicKeys(c *app.Context) (map[string][]classicKey, error) {
	all := map[string][]classicKey{}
	err := tables.EachJSON(c.Tx(), tables.JWTSigningKeys, func(kid string, keys []tables.JWTKey) bool {
		for _, key := range keys {
			all[kid] = append(all[kid], classicKey{Issuer: key.Issuer, PublicKey: key.PublicKey})
		}
		return true
	})
	if err != nil {
		return nil, errTable(err)
	}
	return all, nil
}

// Measurements of SGX code in the classic API's format.
type (
	classicVersions struct {
		Versions []classicVersion `json:"versions"`
	}
	classicVersion struct {
		Digest string `json:"digest"`
		Status string `json:"status"`
	}
)

func classicCode(c *app.Context) (classicVersions, error) {
	list := []classicVersion{}
	err := tables.EachJSON(c.Tx(), tables.NodeCodeIDs, func(digest, status string) bool {
		list = append(list, classicVersion{digest, status})
		return true
	})
	if err != nil {
		return classicVersions{}, errTable(err)
	}
	return classicVersions{list}, nil
}
