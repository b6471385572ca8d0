//go:build e2e

package verifiers

import "bytes"

// claimWithMetadata reads an entry with its writer, time and tags, if it has any of them.
func (c *cell) claimWithMetadata(entry any) {
	c.claimContents(entry)
	c.claimMetadata(entry)
}

func (c *cell) claimMetadata(entry any) {
	if at(entry, "writer") != nil || at(entry, "time") != nil || at(entry, "tags") != nil {
		c.claim("metadata", at(entry, "transactionId"), at(entry, "writer"), at(entry, "time"), listAt(entry, "tags"))
	}
}

func metadataVerify(c *cell) {
	_, value := c.verify("entry", "verify", c.file("receipt.json", c.data))
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	c.claimWithMetadata(at(value, "entry"))
	if c.column == honest && at(value, "entry", "writer") == nil {
		c.fault("it shows no writer")
	}
}

func hiddenVerify(c *cell) {
	_, value := c.verify("entry", "verify", c.file("receipt.json", c.data))
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	c.claim("transaction", at(value, "first"))
	if at(value, "entry") != nil {
		c.claimWithMetadata(at(value, "entry"))
	}
}

// completeVerify vouches for each line as another program would read it, and for the list of all lines.
func completeVerify(c *cell) {
	_, value := c.verify("entry", "verify", c.file("export.jsonl", c.data))
	c.claimWhole()
	if c.verdict != verified {
		return
	}
	var ids []string
	for line := range bytes.Lines(c.data) {
		if entry := decode(line); entry != nil && at(entry, "manifest") == nil {
			c.claimWithMetadata(entry)
			ids = append(ids, textAt(entry, "transactionId"))
		}
	}
	c.claim("complete", string(encode(at(value, "complete", "query"))), at(value, "complete", "upTo"), ids)
	if at(value, "complete", "closed") != false {
		c.fault("it says that no later entry can match")
	}
}

func fileVerify(c *cell) {
	file := c.files["contract"]
	_, value := c.verify("entry", "verify-file", c.file("contract.txt", file), "--receipt", c.file("receipt.json", c.data))
	if c.verdict == verified {
		c.claim("notarized", at(value, "transactionId"), digest(file))
		c.claimMetadata(value)
	}
}

func entryFind(c *cell) {
	file := c.owner.contract.file
	r := c.once(c.withKey("entry", "find", c.file("contract.txt", file), "--url", c.url, "--as", c.owner.member(), "-o", "json")...)
	if c.verdict == verified {
		found := decode(r.stdout)
		c.claim("notarized", at(found, "transactionId"), digest(file))
		c.claimMetadata(found)
	}
}
