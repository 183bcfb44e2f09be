terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "5.100.0"
    }
  }
}

variable "more" { default = false }
variable "sharded" { default = false }

provider "aws" {
  region                      = "us-east-1"
  access_key                  = "any"
  secret_key                  = "any"
  skip_credentials_validation = true
  skip_requesting_account_id  = true
  skip_metadata_api_check     = true
  endpoints { elasticache = "http://127.0.0.1:4566" }
}

provider "aws" {
  alias                       = "eu"
  region                      = "eu-west-1"
  access_key                  = "any"
  secret_key                  = "any"
  skip_credentials_validation = true
  skip_requesting_account_id  = true
  skip_metadata_api_check     = true
  endpoints { elasticache = "http://127.0.0.1:14566" }
}

resource "aws_elasticache_replication_group" "primary" {
  replication_group_id       = "shop"
  description                = "primary"
  engine                     = "redis"
  engine_version             = "7.0"
  node_type                  = "cache.t4g.micro"
  parameter_group_name       = var.sharded ? "default.redis7.cluster.on" : null
  num_node_groups            = var.sharded ? 2 : null
  replicas_per_node_group    = 1
  automatic_failover_enabled = true

  # The datastore manages these once it exists.
  lifecycle { ignore_changes = [engine_version, node_type, num_node_groups, parameter_group_name] }
}

resource "aws_elasticache_global_replication_group" "shop" {
  global_replication_group_id_suffix   = "shop"
  primary_replication_group_id         = aws_elasticache_replication_group.primary.id
  global_replication_group_description = var.more ? "larger" : null
  cache_node_type                      = var.more ? "cache.t4g.small" : null
  engine_version                       = var.more ? "7.1" : null
  num_node_groups                      = var.sharded && var.more ? 3 : null
}

resource "aws_elasticache_replication_group" "secondary" {
  provider                    = aws.eu
  replication_group_id        = "shop-eu" # the provider finds members by ID alone
  description                 = "secondary"
  global_replication_group_id = aws_elasticache_global_replication_group.shop.global_replication_group_id
  automatic_failover_enabled  = true
}

output "endpoints" {
  value = join(" ", [
    for g in [aws_elasticache_replication_group.primary, aws_elasticache_replication_group.secondary] :
    "${var.sharded ? g.configuration_endpoint_address : g.primary_endpoint_address}:6379"
  ])
}
