# Without a token, or with an unknown or revoked one, nothing can be read or changed. The management token
# allows everything. Every agent of the cluster must behave in the same way.

scenario "acl-default-deny" {
  description = "requests without a token, or with an unknown or revoked one, are rejected on every agent; the management token is accepted"

  for_each {
    agents = all(server)

    call {
      at     = each
      path   = "/v1/jobs"
      token  = "none"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/nodes"
      token  = "none"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/operator/raft/configuration"
      token  = "none"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/jobs"
      token  = "unknown"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/jobs"
      token  = "revoked"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/jobs"
      status = 200
    }
  }

  for_each {
    agents = all(client)

    call {
      at     = each
      path   = "/v1/jobs"
      token  = "none"
      status = 403
    }
    call {
      at     = each
      path   = "/v1/jobs"
      status = 200
    }
  }

  # Changes are refused, too.
  call {
    method = "DELETE"
    path   = "/v1/job/nothing"
    token  = "none"
    status = 403
  }
  call {
    method = "PUT"
    path   = "/v1/system/gc"
    token  = "none"
    status = 403
  }

  # Nomad needs no token for this path.
  call {
    path  = "/v1/status/leader"
    token = "none"
  }
}
