version: v2
lint:
  use: [STANDARD]
  except:
    - ENUM_VALUE_PREFIX # enums are nested in messages, whose names they get in Go
    - ENUM_ZERO_VALUE_SUFFIX
    - SERVICE_SUFFIX
    - RPC_REQUEST_STANDARD_NAME
    - RPC_RESPONSE_STANDARD_NAME
    - RPC_REQUEST_RESPONSE_UNIQUE # a Job answers several calls
