package imagecmd

import (
	"encoding/hex"
	"fmt"

	"github.com/spf13/cobra"

	"synod/internal/cli/command"
	"synod/internal/crypto/attest"
	"synod/internal/image/measure"
	"synod/internal/image/pack"
	"synod/internal/trust/evidence"
)

// measured is the result of synod image measure. The measurements are those that members allow.
type measured struct {
	pack.Values
	TDXMeasurement       string `json:"tdx_measurement,omitempty"`
	TDXMeasurementGoogle string `json:"tdx_measurement_google,omitempty"`
	AzureCVMMeasurement  string `json:"azure_cvm_measurement,omitempty"`
}

func newMeasure(env *command.Env) *cobra.Command {
	var (
		document, policyOut string
		cpuTypes            []string
		cpus                []int
	)
	c := &cobra.Command{
		Use:   "measure IMAGE",
		Short: "Compute what evidence must show of an image",
		Long: `Checks that initrd, unified kernel image and boot disk hold the same programs and
nothing else. Then computes from the files the launch measurements of SEV-SNP,
the host data, and the registers of a TPM and of Intel TDX.

On TDX and on Azure, the measurement that members allow also covers the machine's
firmware, whose values you must give. tdx_measurement is for boot.raw on a host
that sets MRCONFIGID to the host data. On Google, the host data is zero.`,
		Example: `  synod image measure my-image --cpu-type EPYC-Genoa --cpus 2
  synod image measure my-image --launch launch.json --policy-out policy.json`,
		Args: command.Args(cobra.ExactArgs(1)),
	}
	p := command.NewPrinter(env, c)
	c.Flags().StringSliceVar(&cpuTypes, "cpu-type", measure.CPUTypes(), "QEMU's CPU `types`, for SEV-SNP")
	c.Flags().IntSliceVar(&cpus, "cpus", pack.CPUCounts(), "`numbers` of CPUs, for SEV-SNP")
	c.Flags().StringVar(&document, "launch", "", "the launch document, as a `file` (default: that of the image)")
	c.Flags().StringVar(&policyOut, "policy-out", "", "write a policy for synod identity verify into this `file`")
	var mrtd, rtmr0, azure register
	c.Flags().Var(&mrtd, "mrtd", "MRTD of the firmware, for TDX")
	c.Flags().Var(&rtmr0, "rtmr0", "RTMR0 of the virtual hardware, for TDX")
	c.Flags().Var(&azure, "azure-firmware", "launch measurement of the firmware of Azure's confidential VMs")
	c.RunE = func(c *cobra.Command, args []string) error {
		if (mrtd == "") != (rtmr0 == "") {
			return command.Usagef(c, "--mrtd and --rtmr0 are needed together")
		}
		image, err := load(args[0])
		if err != nil {
			return err
		}
		text := image.Document()
		if document != "" {
			if text, err = readDocument(document); err != nil {
				return err
			}
		}
		values, err := image.Measure(text, cpuTypes, cpus)
		if err != nil {
			return err
		}
		m, policy := measured{Values: *values}, values.Policy()
		if mrtd != "" {
			policy.TDX.Firmware = []evidence.TDXFirmware{{MRTD: string(mrtd), RTMR0: string(rtmr0)}}
			m.TDXMeasurement = tdxMeasurement(policy.TDX.Firmware[0], policy.TDX.Images[0])
			m.TDXMeasurementGoogle = tdxMeasurement(policy.TDX.Firmware[0], policy.TDX.Images[1])
		}
		if azure != "" {
			policy.AzureCVM.Firmware = []evidence.Value{{Value: string(azure)}}
			claims := attest.AzureCVM{Firmware: [48]byte(unhex(string(azure))), PCR4: [32]byte(unhex(m.PCR4)), PCR9: [32]byte(unhex(m.PCR9)), PCR11: [32]byte(unhex(m.PCR11))}
			m.AzureCVMMeasurement = hex.EncodeToString(claims.Measurement())
		}
		if policyOut != "" {
			encoded, err := policy.Encode()
			if err != nil {
				return err
			}
			if err := command.Save(env.Stderr, policyOut, encoded); err != nil {
				return err
			}
		}
		return p.Table(m, []string{"name", "value"}, m.rows())
	}
	return c
}

func (m *measured) rows() [][]string {
	rows := [][]string{{"node_sha256", m.NodeSHA256}, {"command_line", m.CommandLine}, {"host_data", m.HostData}}
	for _, s := range m.SNP {
		rows = append(rows, []string{fmt.Sprintf("snp %s %d", s.CPUType, s.CPUs), s.Measurement})
	}
	for _, row := range [][]string{
		{"pcr4", m.PCR4},
		{"pcr9", m.PCR9},
		{"pcr11", m.PCR11},
		{"pcr14", m.PCR14},
		{"rtmr1", m.RTMR1},
		{"rtmr1_google", m.RTMR1Google},
		{"rtmr2", m.RTMR2},
		{"rtmr3", m.RTMR3},
		{"tdx_measurement", m.TDXMeasurement},
		{"tdx_measurement_google", m.TDXMeasurementGoogle},
		{"azure_cvm_measurement", m.AzureCVMMeasurement},
	} {
		if row[1] != "" {
			rows = append(rows, row)
		}
	}
	return rows
}

func tdxMeasurement(firmware evidence.TDXFirmware, image evidence.TDXImage) string {
	claims := attest.TDX{MRTD: [48]byte(unhex(firmware.MRTD))}
	for i, value := range []string{firmware.RTMR0, image.RTMR1, image.RTMR2, image.RTMR3} {
		claims.RTMR[i] = [48]byte(unhex(value))
	}
	return hex.EncodeToString(claims.Measurement())
}

// unhex decodes digits that this program has written.
func unhex(digits string) []byte {
	b, _ := hex.DecodeString(digits)
	return b
}

// register is a flag with 48 bytes, in lower-case hex.
type register string

// String implements pflag.Value.
func (r *register) String() string { return string(*r) }

// Type implements pflag.Value.
func (r *register) Type() string { return "hex" }

// Set implements pflag.Value.
func (r *register) Set(s string) error {
	b, err := hex.DecodeString(s)
	if err != nil || len(b) != 48 {
		return fmt.Errorf("want 96 hex digits, and it has %d characters", len(s))
	}
	*r = register(hex.EncodeToString(b))
	return nil
}
