package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"synod/internal/image/pack"
	"synod/internal/image/pack/packtest"
	"synod/internal/lab/testkit"
	"synod/internal/trust/evidence"
)

func TestMeasuredImageShipsWithValuesAndSource(t *testing.T) {
	parts := t.TempDir()
	if err := packtest.Write(parts); err != nil {
		t.Fatal(err)
	}
	o := pack.Options{Parts: parts, OwnParts: true, Node: filepath.Join(parts, "synod-node"), Out: t.TempDir()}
	listed, err := buildVMImage(o, "../../../../"+recipeDir, "image/")
	if err != nil || len(listed) != len(partsByName) {
		t.Fatalf("got the parts %v, %v, want all three", listed, err)
	}
	for _, name := range []string{"measurements.json", "share/doc/PARTS.txt", "share/doc/licenses/linux.copyright", "share/source/confine-acpi.patch", "share/source/kernel.config"} {
		if _, err := os.Stat(filepath.Join(o.Out, name)); err != nil {
			t.Error(err)
		}
	}
	var values pack.Values
	testkit.NoError(t, json.Unmarshal(testkit.Must(os.ReadFile(filepath.Join(o.Out, "measurements.json"))), &values))
	text := testkit.Must(os.ReadFile(filepath.Join(o.Out, "policy.json")))
	p, err := evidence.ParsePolicy(text)
	if err != nil || p.Virtual != nil || p.SNP.Measurements[0].Value != values.SNP[0].Measurement ||
		p.TDX.Images[1].RTMR1 != values.RTMR1Google || p.AzureCVM.Images[0].PCR4 != values.PCR4 {
		t.Errorf("policy.json: got %v\n%s\nwant the image's values, and no virtual nodes", err, text)
	}
	if !strings.Contains(string(text), "tdx.minimum_tcb_evaluation") {
		t.Error("policy.json does not ask for tdx.minimum_tcb_evaluation")
	}
	if err := os.RemoveAll(filepath.Join(parts, licensesDir)); err != nil {
		t.Fatal(err)
	}
	o.Out = t.TempDir()
	if _, err := buildVMImage(o, "../../../../"+recipeDir, "image/"); err == nil || !strings.Contains(err.Error(), licensesDir) {
		t.Errorf("parts without licences: got %v, want a refusal", err)
	}
}
