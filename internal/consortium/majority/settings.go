package majority

import (
	"maps"

	"synod/internal/store/tables"
)

// This file says which rows of the users and of the settings an action names.

// addedMembers is the table in which constitutions/managed/resolve.js notes for whom the opening does not wait.
const addedMembers = tables.GovPrefix + "synod.added_members"

func namesCertificate(args object, c change) bool { return isCertificateOf(args["cert"], c.Key) }

func namesUser(args object, c change) bool {
	if c.Map == tables.UserCerts {
		return isCertificateOf(args["cert"], c.Key) && args["cert"] == string(c.Value)
	}
	return isCertificateOf(args["cert"], c.Key) && isUserData(args, c)
}

func isUserData(args object, c change) bool {
	data := withoutEmpty(args)["user_data"]
	if data == nil {
		return c.Deleted
	}
	return same(object{"user_data": data}, parse(c.Value))
}

func rowIs(keyField, valueField string) names {
	return func(args object, c change) bool {
		return args[keyField] == string(c.Key) && valueIs(valueField)(args, c)
	}
}

func namesIssuer(args object, c change) bool {
	wants := withoutEmpty(args)
	delete(wants, "jwks")
	return args["issuer"] == string(c.Key) && same(wants, withoutEmpty(asObject(parse(c.Value))))
}

func namesSeat(args object, c change) bool {
	return args["seat"] == string(c.Key) && same(object{"host_id": args["host_id"]}, parse(c.Value))
}

func namesRetention(args object, c change) bool {
	wants := withoutEmpty(args)
	if len(wants) == 0 {
		return c.Deleted
	}
	return same(wants, parse(c.Value))
}

// configures is for an action that changes some fields of the configuration.
func configures(fields ...string) names {
	return func(args object, c change) bool {
		wants := object{}
		maps.Copy(wants, asObject(parse(c.old)))
		for _, field := range fields {
			value := withoutEmpty(args)[field]
			if value != nil {
				wants[field] = value
			}
		}
		return same(wants, parse(c.Value))
	}
}

// switches is for a setting that is off without a row.
func switches(field string) names {
	return func(args object, c change) bool {
		if c.Deleted {
			return args[field] == false
		}
		return same(object{field: args[field]}, parse(c.Value))
	}
}

// sameFields takes nil for an empty object.
func sameFields(a, b object) bool { return maps.EqualFunc(a, b, same) }
