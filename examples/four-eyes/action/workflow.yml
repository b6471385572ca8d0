# A workflow that deploys only an approved commit. Copy the directories action and verifiers to
# .github/four-eyes, and this file to .github/workflows.
name: Deploy

on:
  workflow_dispatch:
    inputs:
      approval:
        description: The text of the approval's file
        required: true

permissions:
  contents: read

jobs:
  deploy:
    runs-on: ubuntu-latest
    # Allow this environment only for a protected branch. Whoever can change this file can remove the check.
    environment: production
    steps:
      - uses: actions/checkout@v5
      - id: approval
        uses: ./.github/four-eyes/action
        with:
          service-cert: ${{ vars.FOUR_EYES_SERVICE_CERT }}
          system: shop
          change: deploy ${{ github.repository }}@${{ github.sha }}
          approval: ${{ inputs.approval }}
      - run: ./deploy.sh
        env:
          APPROVAL_ID: ${{ steps.approval.outputs.id }}
