package recoveries

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"sync"

	"synod/internal/lab/testkit"
	"synod/internal/store/secrets"
)

// ShareStory is a recovery that passes the review. Only the share that the node hands out differs.
type ShareStory struct {
	*Story
	// IsOwn says that the member must send the share.
	IsOwn bool
}

// ShareStories returns the stories about a member who has one encryption key in the services A and X.
func ShareStories() []ShareStory {
	const virtual, hardware = false, true
	story := func(name string, hardware, isOwn bool, change func(*Scene)) ShareStory {
		return ShareStory{Row{Name: name, Hardware: hardware, change: change}.Story(), isOwn}
	}
	missed := func(s *Scene) {
		s.Again()
		s.shareOf = keyB
	}
	return []ShareStory{
		story("a share of 0.6.0", hardware, true, func(s *Scene) { s.shareOf = "" }),
		story("a share of another service", virtual, false, func(s *Scene) { s.shareOf = keyX }),
		story("a share of another service", hardware, false, func(s *Scene) { s.shareOf = keyX }),
		story("a share from before a recovery that never opened", virtual, true, func(s *Scene) { s.Again() }),
		story("a share from a recovery that the member has missed", virtual, true, missed),
		story("a share from a recovery that its key has not signed", virtual, false, func(s *Scene) {
			missed(s)
			s.signer = keyX
		}),
		story("a share of a service whose key the node only claims", hardware, false, func(s *Scene) { s.shareOf, s.signer = keyB, keyX }),
		story("a share of an invented ancestor", virtual, false, func(s *Scene) {
			s.before = newFounder(virtual, keyX, keyA, 2)
			s.shareOf = keyX
		}),
	}
}

// share is the member's share of one service.
type share struct{ plain, encrypted []byte }

type issuer struct {
	hardware bool
	service  string
}

// shares stay the same, because a node signs their digests.
var shares = sync.OnceValue(func() map[issuer]share {
	key, _ := EncryptionKey()
	all := map[issuer]share{}
	for _, hardware := range []bool{false, true} {
		for _, service := range []string{"", keyA, keyB, keyX} {
			plain := testkit.Must(secrets.NewWrappingKeyOn(hardware, service, 2, 2)).Shares[0].Bytes()
			all[issuer{hardware, service}] = share{plain, testkit.Must(rsa.EncryptOAEP(sha256.New(), rand.Reader, &key.PublicKey, plain, nil))}
		}
	}
	return all
})

func (s *Scene) share() share { return shares()[issuer{s.hardware, s.shareOf}] }
