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
  endpoints {
    elasticache = "http://127.0.0.1:4566"
    cloudwatch  = "http://127.0.0.1:4566"
    sns         = "http://127.0.0.1:4566"
  }
  default_tags { tags = { made = "terraform" } }
}

resource "aws_elasticache_subnet_group" "main" {
  name       = "shop"
  subnet_ids = ["subnet-a", "subnet-b"]
}

resource "aws_elasticache_parameter_group" "main" {
  name   = "shop"
  family = "redis7"
  parameter {
    name  = "maxmemory-policy"
    value = var.more ? "allkeys-lru" : "allkeys-lfu"
  }
  dynamic "parameter" {
    for_each = var.more ? [] : [1]
    content {
      name  = "notify-keyspace-events"
      value = "Ex"
    }
  }
}

resource "aws_elasticache_parameter_group" "memcached" {
  name   = "items"
  family = "memcached1.6"
  parameter {
    name  = "max_item_size"
    value = "2097152"
  }
}

resource "aws_elasticache_replication_group" "plain" {
  replication_group_id       = "plain"
  description                = "sessions of the shop"
  node_type                  = var.more ? "cache.t4g.small" : "cache.t4g.micro"
  num_cache_clusters         = var.more ? 3 : 2
  automatic_failover_enabled = true
  multi_az_enabled           = true
  engine_version             = "7.1"
  parameter_group_name       = aws_elasticache_parameter_group.main.name
  subnet_group_name          = aws_elasticache_subnet_group.main.name
  snapshot_retention_limit   = var.more ? 2 : 0
  maintenance_window         = "sun:05:00-sun:09:00"
  tags                       = { team = var.more ? "b" : "a" }
  dynamic "log_delivery_configuration" {
    for_each = var.more ? ["slow-log"] : ["slow-log", "engine-log"]
    content {
      destination      = "shop"
      destination_type = "cloudwatch-logs"
      log_format       = "json"
      log_type         = log_delivery_configuration.value
    }
  }
}

resource "aws_elasticache_replication_group" "sharded" {
  replication_group_id       = "sharded"
  description                = "in cluster mode"
  node_type                  = "cache.t4g.micro"
  num_node_groups            = var.more ? 1 : 2
  replicas_per_node_group    = var.more ? 2 : 1
  automatic_failover_enabled = true
  parameter_group_name       = "default.redis7.cluster.on"
}

resource "aws_elasticache_replication_group" "secret" {
  replication_group_id       = "secret"
  description                = "encrypted"
  node_type                  = "cache.t4g.micro"
  num_cache_clusters         = 1
  transit_encryption_enabled = true
  at_rest_encryption_enabled = true
  auth_token                 = var.more ? "another-token-of-16-letters" : "a-token-of-16-letters"
  auth_token_update_strategy = "ROTATE"
  lifecycle { ignore_changes = [num_cache_clusters] } # of which "extra" is one
}

resource "aws_elasticache_user" "default" {
  user_id       = "shop-default"
  user_name     = "default"
  engine        = "REDIS"
  access_string = "off ~* -@all"
  authentication_mode { type = "no-password-required" }
}

resource "aws_elasticache_user" "app" {
  user_id       = "shop-app"
  user_name     = "app"
  engine        = "REDIS"
  access_string = var.more ? "on ~app::* +@all" : "on ~app::* -@all +@read +@hash"
  passwords     = ["password-of-16-letters"]
}

resource "aws_elasticache_user" "late" {
  user_id              = "shop-late"
  user_name            = "late"
  engine               = "REDIS"
  access_string        = "on ~* +@read"
  no_password_required = true
}

resource "aws_elasticache_user_group" "main" {
  user_group_id = "shop-users"
  engine        = "REDIS"
  user_ids      = [aws_elasticache_user.default.user_id, aws_elasticache_user.app.user_id]
  lifecycle { ignore_changes = [user_ids] }
}

resource "aws_elasticache_user_group_association" "late" {
  user_group_id = aws_elasticache_user_group.main.user_group_id
  user_id       = aws_elasticache_user.late.user_id
}

resource "aws_elasticache_replication_group" "users" {
  replication_group_id       = "users"
  description                = "with users"
  node_type                  = "cache.t4g.micro"
  num_cache_clusters         = 1
  engine                     = "valkey"
  engine_version             = "8.0"
  transit_encryption_enabled = true
  user_group_ids             = [aws_elasticache_user_group.main.id]
}

resource "aws_elasticache_cluster" "memcached" {
  cluster_id           = "items"
  engine               = "memcached"
  node_type            = "cache.t4g.micro"
  num_cache_nodes      = var.more ? 3 : 2
  parameter_group_name = aws_elasticache_parameter_group.memcached.name
  az_mode              = "cross-az"

  transit_encryption_enabled = true
}

resource "aws_elasticache_cluster" "redis" {
  cluster_id      = "single"
  engine          = "redis"
  node_type       = var.more ? "cache.t4g.small" : "cache.t4g.micro"
  num_cache_nodes = 1
  port            = 6380
}

resource "aws_elasticache_cluster" "replica" {
  cluster_id           = "extra"
  replication_group_id = aws_elasticache_replication_group.secret.id
}

resource "aws_sns_topic" "plain" {
  name = "plain"
}

resource "aws_sns_topic" "alarms" {
  name         = "alarms"
  display_name = var.more ? "Alarms of the shop" : null
}

resource "aws_sns_topic_policy" "alarms" {
  arn = aws_sns_topic.alarms.arn
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Principal = { Service = "cloudwatch.amazonaws.com" }, Action = "sns:Publish", Resource = aws_sns_topic.alarms.arn }]
  })
}

resource "aws_cloudwatch_metric_alarm" "memory" {
  alarm_name          = "memory"
  namespace           = "AWS/ElastiCache"
  metric_name         = "DatabaseCapacityUsagePercentage"
  dimensions          = { CacheClusterId = aws_elasticache_cluster.redis.id }
  statistic           = "Maximum"
  period              = 60
  evaluation_periods  = var.more ? 5 : 3
  comparison_operator = "GreaterThanThreshold"
  threshold           = 90
  alarm_actions       = [aws_sns_topic.alarms.arn]
}

data "aws_elasticache_subnet_group" "default" {
  name = "default"
}
data "aws_elasticache_replication_group" "plain" {
  replication_group_id = aws_elasticache_replication_group.plain.id
}
data "aws_elasticache_cluster" "memcached" {
  cluster_id = aws_elasticache_cluster.memcached.id
}
data "aws_elasticache_subnet_group" "main" {
  name = aws_elasticache_subnet_group.main.name
}
data "aws_elasticache_user" "app" {
  user_id = aws_elasticache_user.app.user_id
}

output "primary" { value = data.aws_elasticache_replication_group.plain.primary_endpoint_address }
output "items" { value = aws_elasticache_cluster.memcached.configuration_endpoint }
