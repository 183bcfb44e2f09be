#!/usr/bin/env bash
# Installs Terraform and the AWS provider from conda-forge into the directory that the argument names (1.3 GB), with a
# configuration that makes Terraform take the provider from there: the tests run without a network.
set -eu
dir=${1:?usage: install-terraform.sh DIRECTORY}
provider=5.100.0 # as in service/testdata/main.tf

if [ ! -x "$dir/bin/terraform" ] || [ ! -d "$dir/plugins/registry.terraform.io/hashicorp/aws/$provider" ]; then
  if ! command -v micromamba >/dev/null; then
    echo "micromamba is needed to install Terraform" >&2
    exit 1
  elif [ -e "$dir" ]; then
    echo "$dir exists without Terraform and the provider $provider: remove it first" >&2
    exit 1
  fi
  micromamba create -y -q -p "$dir" -c conda-forge terraform=1.15.5 "terraform-provider-aws=$provider" >/dev/null || { rm -rf "$dir"; exit 1; }
fi

if [ ! -d "$dir/plugins/registry.terraform.io/hashicorp/random" ]; then # terraform-aws-modules/elasticache requires it
  micromamba install -y -q -p "$dir" -c conda-forge terraform-provider-random=3.9.0 >/dev/null
fi

cat >"$dir/terraformrc" <<END
provider_installation {
  filesystem_mirror { path = "$(cd "$dir" && pwd)/plugins" }
}
END
