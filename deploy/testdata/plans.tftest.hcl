# Plans of ../google-tdx/main.tf. The mock has the provider's schema, and asks no server.
mock_provider "google" {}

variables {
  name    = "bank"
  project = "p"
  zone    = "europe-west4-b"
  clients = "192.0.2.0/24"
}

run "a_seat_restarts_and_gets_new_disks" {
  command = plan
  variables {
    seat       = true
    nodes      = 1
    generation = 2
    peers      = ["198.51.100.1"]
  }
  assert {
    condition     = one(google_compute_instance.node).shielded_instance_config[0].enable_vtpm == false
    error_message = "With a TPM, RTMR2 lacks the kernel's events."
  }
  assert {
    condition     = one(google_compute_instance.node).scheduling[0].automatic_restart
    error_message = "The machine would stay off after maintenance."
  }
  assert {
    condition     = length(google_compute_address.node) == 1 && contains(google_compute_firewall.nodes.source_ranges, "198.51.100.1")
    error_message = "Want one address, which the other hosts can reach."
  }
  assert {
    condition     = one(google_compute_disk.data).name == "bank-0-data-2" && length(google_compute_image.disk["boot-2"].guest_os_features) == 3
    error_message = "Want the disks of the second machine."
  }
}

run "nodes_without_seats_keep_their_resources" {
  command = plan
  assert {
    condition     = !anytrue(google_compute_instance.node[*].scheduling[0].automatic_restart) && length(google_compute_address.node) == 3
    error_message = "Want three machines that do not restart."
  }
  assert {
    condition     = google_compute_disk.data[2].name == "bank-2-data" && google_compute_image.disk["boot"].name == "bank-boot"
    error_message = "Terraform would replace the disks of existing nodes."
  }
}
