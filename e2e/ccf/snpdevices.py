"""CCF's code_update.py on simulated SEV-SNP machines.

CCF runs this suite in a container of Azure, in which all nodes share one CPU and one
security context directory. This makes such a directory, and replaces two values of CCF's
infrastructure: whether the machine has the device, and the file that names the directory.
The nodes are e2e/snpnode. No code of CCF is in here. Run it through e2e/ccf/run, row 62s.
"""

import base64
import json
import os
import subprocess

os.environ["CCF_PLATFORM_OVERRIDE"] = "snp"

import infra.platform_detection

infra.platform_detection.SNP_SUPPORT = True

import infra.e2e_args
import infra.snp

POLICY = "package policy\n\nallow := true\n"


def make_machine(node):
    """Writes the files of the machine, and returns the one with its environment."""
    data = os.environ["CCF_SNP_TESTDATA"]
    snp_dir = os.path.abspath("snp")
    context = os.path.join(snp_dir, "security-context")
    os.makedirs(context, exist_ok=True)
    with open(os.path.join(data, "milan.report"), "rb") as f:
        measurement = f.read()[0x90:0xC0].hex()
    with open(os.path.join(data, "milan_uvm.cose"), "rb") as f:
        uvm = f.read()
    subprocess.run([node, "--make-root", os.path.join(snp_dir, "root.pem")], check=True)
    for name, content in (
        ("security-policy-base64", base64.b64encode(POLICY.encode()).decode()),
        ("reference-info-base64", base64.b64encode(uvm).decode()),
        ("../machine.json", json.dumps({"root": "root.pem", "measurement": measurement, "security_policy": POLICY})),
        ("../aci_env", f"UVM_SECURITY_CONTEXT_DIR={context}\nSYNOD_SIMULATED_SNP={snp_dir}/machine.json\n"),
    ):
        with open(os.path.join(context, name), "w", encoding="utf-8") as f:
            f.write(content)
    return os.path.join(snp_dir, "aci_env")


def main():
    import code_update

    args = infra.e2e_args.cli_args()
    args.package = "snpnode"
    args.nodes = infra.e2e_args.min_nodes(args, f=1)
    infra.snp.WELL_KNOWN_ACI_ENVIRONMENT_FILE_PATH = make_machine(os.path.abspath(args.package))
    args.throws_if_reqs_not_met = True
    code_update.args = args  # some of its functions read the global
    code_update.run(args)


if __name__ == "__main__":
    main()
