# The module with only the inputs that have no usable default. The provider checks its credentials with STS.

provider "aws" {
  region                  = "eu-west-1"
  access_key              = "any"
  secret_key              = "any"
  skip_metadata_api_check = true
  endpoints {
    elasticache = "http://127.0.0.1:4566"
    ec2         = "http://127.0.0.1:4566"
    logs        = "http://127.0.0.1:4566"
    sts         = "http://127.0.0.1:4566"
  }
}

variable "clients" { default = null }

data "aws_caller_identity" "this" {}
data "aws_availability_zones" "all" { state = "available" }
data "aws_vpc" "this" { default = true }
data "aws_subnets" "all" {
  filter {
    name   = "vpc-id"
    values = [data.aws_vpc.this.id]
  }
}
data "aws_subnet" "first" { id = data.aws_subnets.all.ids[0] }

module "cache" {
  source = "terraform-aws-modules/elasticache/aws"

  replication_group_id = "shop"
  node_type            = "cache.t4g.micro"
  subnet_ids           = data.aws_subnets.all.ids
  security_group_rules = var.clients == null ? {} : { clients = { cidr_ipv4 = var.clients, description = "from ${var.clients}" } }
}

# The two older ways to write rules.
resource "aws_security_group" "inline" {
  name   = "inline"
  vpc_id = data.aws_vpc.this.id
  tags   = { clients = coalesce(var.clients, "none") }
  ingress {
    protocol        = "tcp"
    from_port       = 6379
    to_port         = 6379
    cidr_blocks     = [coalesce(var.clients, data.aws_vpc.this.cidr_block)]
    security_groups = [module.cache.security_group_id]
    self            = true
  }
  egress {
    protocol    = "-1"
    from_port   = 0
    to_port     = 0
    cidr_blocks = ["0.0.0.0/0"]
  }
}

resource "aws_security_group" "separate" { name = "separate" }

resource "aws_security_group_rule" "separate" {
  security_group_id        = aws_security_group.separate.id
  type                     = "ingress"
  protocol                 = "tcp"
  from_port                = 6379
  to_port                  = 6379
  source_security_group_id = aws_security_group.inline.id
  description              = coalesce(var.clients, "none")
}
