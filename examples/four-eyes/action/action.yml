name: Four eyes
description: Fails unless several organisations have approved exactly this change. It needs no network.

inputs:
  service-cert:
    description: The certificate of the service, or several, as PEM text. Take it from a variable that requesters cannot change.
    required: true
  system:
    description: The name of the system, as in its policy.
    required: true
  change:
    description: The change that this job will make, as one line. Build it from what the job really uses.
    required: true
  approval:
    description: The approval as text. Set this or approval-file.
  approval-file:
    description: The file with the approval.
  used:
    description: A lasting directory that records used approvals, so that each works once. For self-hosted runners.
    default: none

outputs:
  id:
    description: The ID of the approved request.
  organisations:
    description: The organisations that approved, as a JSON array.
  not-after:
    description: The end of the approval's window.

runs:
  using: node24
  main: ../verifiers/typescript/dist/action.mjs
