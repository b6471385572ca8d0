package model

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestHungWriteHoldsUpOneCallerAndIsNotOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var writes BoundedCalls[string]
		disk, stored, began := make(chan struct{}), "", time.Now()
		save := func(text string) error {
			_, err := writes.Run(hungAfter, func() (string, error) {
				<-disk
				stored += text
				return stored, nil
			})
			return err
		}
		for _, text := range []string{"a", "b"} {
			err := save(text)
			if !errors.Is(err, errHung) || time.Since(began) != hungAfter {
				t.Errorf("%s: got %v after %v", text, err, time.Since(began))
			}
		}
		close(disk)
		synctest.Wait()
		err := save("c")
		if err != nil || stored != "ac" {
			t.Errorf("got %v and the writes %q, want ac", err, stored)
		}
	})
}
