package jwk

import (
	"bytes"

	"synod/internal/crypto/k256"
)

func (j *jsonKey) k256Public() (*k256.PublicKey, error) {
	point := j.point(k256.Size)
	if j.err != nil {
		return nil, j.err
	}
	return k256.NewPublicKey(point)
}

func (j *jsonKey) k256Private() (*k256.PrivateKey, error) {
	public, err := j.k256Public()
	if err != nil {
		return nil, err
	}
	d := j.sized("d", k256.Size)
	if j.err != nil {
		return nil, j.err
	}
	key, err := k256.NewPrivateKey(d)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(key.Public().Bytes(), public.Bytes()) {
		return nil, errMismatch
	}
	return key, nil
}
