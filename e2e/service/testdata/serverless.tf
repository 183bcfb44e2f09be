terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "5.100.0"
    }
  }
}

variable "more" { default = false }

provider "aws" {
  region                      = "us-east-1"
  access_key                  = "any"
  secret_key                  = "any"
  skip_credentials_validation = true
  skip_requesting_account_id  = true
  skip_metadata_api_check     = true
  skip_region_validation      = true
  endpoints { elasticache = "http://127.0.0.1:4566" }
}

resource "aws_elasticache_user_group" "staff" {
  user_group_id = "staff"
  engine        = "redis"
  user_ids      = ["default"]
}

resource "aws_elasticache_serverless_cache" "shop" {
  name                     = "shop"
  engine                   = "valkey"
  major_engine_version     = "8" # the provider replaces the cache if this changes
  description              = var.more ? "sessions and carts" : "sessions"
  daily_snapshot_time      = var.more ? "10:30" : "09:00"
  snapshot_retention_limit = var.more ? 2 : 1
  subnet_ids               = ["subnet-1", "subnet-2"]
  user_group_id            = var.more ? aws_elasticache_user_group.staff.id : null
  tags                     = { team = var.more ? "shop" : "web" }

  cache_usage_limits {
    data_storage {
      maximum = var.more ? 20 : 10
      unit    = "GB"
    }
    ecpu_per_second {
      maximum = var.more ? 10000 : 5000
    }
  }
}

resource "aws_elasticache_serverless_cache" "items" {
  name   = "items"
  engine = "memcached"
}

data "aws_elasticache_serverless_cache" "shop" {
  name = aws_elasticache_serverless_cache.shop.name
}

output "endpoint" { value = data.aws_elasticache_serverless_cache.shop.endpoint }
