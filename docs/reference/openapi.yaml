openapi: 3.1.0
info:
  title: anchor
  version: 0.6.0
  summary: A distributed key-value store on Raft.
  description: |
    Every server of a cluster accepts these requests. A follower forwards to the leader what only
    the leader can do.

    **Outcomes.** A write that was answered 2xx took effect. A write that was answered 504 may or
    may not take effect, now or later; to repeat it safely, use a session. Any other answer means
    that the write did not take effect. In JSON errors, the field `outcome` says this.

    **Errors** are JSON (`Error`). Under `/kv/` an error is one line, `code: message`, unless the
    request accepts `application/json`. An error is also one line if it is sent before the request
    was read, because there are too many connections or the request line is too long.

    **Bytes.** Keys and values are bytes. In JSON, a key or value in UTF-8 is a plain string. Any
    other is encoded in base64, with `"encoding": "base64"` beside it (for keys `"key_encoding"`).
    Requests can use the same encoding.

    **Browsers.** A request from a web page of another origin gets 403, unless it is a GET or HEAD.
    For the origins that the server's option `--cors-origin` allows, answers have the CORS headers,
    and preflight requests (OPTIONS) get 204.

    **Access control** is off by default, and requests then need no credentials. While it is on, all
    but a few requests, such as health checks, need a user. docs/operate/access-control.md lists
    them, and the permissions. A plain request to a port with TLS gets 400, `tls_required`, as one
    line.

    **All requests.** A path that is not described here gets 404. A method that the path does not
    support gets 405, with `Allow`. Query parameters and JSON fields that are unknown or given twice
    get 400, and so do bodies and sessions where they have no meaning. A request whose header
    `Anchor-Cluster` names another cluster than the server's gets 421, `other_cluster`.
  license:
    name: MIT
    identifier: MIT
servers:
  - url: '{scheme}://{address}'
    description: Any server of the cluster.
    variables:
      scheme:
        enum: [http, https]
        default: http
      address:
        default: 127.0.0.1:8001
security:
  - {}
  - token: []
  - password: []
  - certificate: []
tags:
  - name: keys
    description: Keys and their values.
  - name: sessions
    description: Writes that take effect once, however often they are sent.
  - name: watches
    description: Changes of keys, sent as they happen.
  - name: leases
    description: Keys that are deleted unless a client renews their lease.
  - name: locks
    description: >-
      Locks with one holder at a time. Each holder gets a higher token than the one before.
  - name: settings
    description: Limits that apply to the whole cluster.
  - name: access
    description: >-
      Users and roles. While access control is on, the paths under `/auth/` need the `root`
      permission, except those that replace a user's own password or token.
  - name: cluster
    description: The members of the cluster, and its leader.
  - name: health
    description: Health checks for load balancers and supervisors.
paths:
  /kv/{key}:
    parameters:
      - $ref: '#/components/parameters/Key'
      - $ref: '#/components/parameters/Redirect'
    get:
      operationId: getKey
      tags: [keys]
      summary: Reads a value
      description: >-
        Returns the value, byte for byte. By default, a read sees every write that was acknowledged
        before the read began, whichever server receives the request.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/ConsistencyHeader'
        - $ref: '#/components/parameters/MaxStaleness'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Revision'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/KnownTags'
      responses:
        '200': {$ref: '#/components/responses/Value'}
        '304': {$ref: '#/components/responses/NotModified'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRead'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchKey'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/Compacted'}
        '412': {$ref: '#/components/responses/ConditionFailed'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headKey
      tags: [keys]
      summary: Returns the headers of a value
      description: The same as GET, without the value.
      parameters:
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/ConsistencyHeader'
        - $ref: '#/components/parameters/MaxStaleness'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Revision'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/KnownTags'
      responses:
        '200': {$ref: '#/components/responses/ValueHead'}
        '304': {$ref: '#/components/responses/NotModified'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRead'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchKey'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/Compacted'}
        '412': {$ref: '#/components/responses/ConditionFailed'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: putKey
      tags: [keys]
      summary: Writes a value
      description: >-
        A request can have at most one of `cas`, `If-Match` and `If-None-Match`, and at most one of
        `lease` and `ttl`. Without `lease` and `ttl`, the key has no lease.
      parameters:
        - $ref: '#/components/parameters/Cas'
        - $ref: '#/components/parameters/Previous'
        - $ref: '#/components/parameters/KeyLease'
        - $ref: '#/components/parameters/KeyTtl'
        - $ref: '#/components/parameters/Large'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Session'
        - $ref: '#/components/parameters/Sequence'
      requestBody: {$ref: '#/components/requestBodies/Value'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSessionOrLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SessionOrder'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412': {$ref: '#/components/responses/ConditionFailed'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/EncodedValue'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/LeasesFull'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    post:
      operationId: postKey
      tags: [keys]
      summary: Writes a value
      description: The same as PUT.
      parameters:
        - $ref: '#/components/parameters/Cas'
        - $ref: '#/components/parameters/Previous'
        - $ref: '#/components/parameters/KeyLease'
        - $ref: '#/components/parameters/KeyTtl'
        - $ref: '#/components/parameters/Large'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Session'
        - $ref: '#/components/parameters/Sequence'
      requestBody: {$ref: '#/components/requestBodies/Value'}
      responses:
        '200': {$ref: '#/components/responses/Written'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSessionOrLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SessionOrder'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '411': {$ref: '#/components/responses/NoLength'}
        '412': {$ref: '#/components/responses/ConditionFailed'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/EncodedValue'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/LeasesFull'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      operationId: deleteKey
      tags: [keys]
      summary: Deletes a key
      description: >-
        Deleting a key that does not exist is not an error, and adds no revision. A request can have
        at most one of `cas`, `If-Match` and `If-None-Match`.
      parameters:
        - $ref: '#/components/parameters/Cas'
        - $ref: '#/components/parameters/Previous'
        - $ref: '#/components/parameters/IfMatch'
        - $ref: '#/components/parameters/IfNoneMatch'
        - $ref: '#/components/parameters/Session'
        - $ref: '#/components/parameters/Sequence'
      responses:
        '200': {$ref: '#/components/responses/Deleted'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSession'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SessionOrder'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '412': {$ref: '#/components/responses/ConditionFailed'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /kv/:
    parameters:
      - $ref: '#/components/parameters/Prefix'
      - $ref: '#/components/parameters/Start'
      - $ref: '#/components/parameters/End'
      - $ref: '#/components/parameters/Redirect'
    get:
      operationId: listKeys
      tags: [keys]
      summary: Lists keys and values
      description: >-
        Lists the keys that have the prefix and are in the range from `start` (inclusive) to `end`
        (exclusive). At least one of the three is required. All keys are of one revision, in the
        order of their bytes. A page ends after `limit` keys, or after about 4 MiB. Then `more` is
        true, and the same request with the page's `cursor` returns the next page. To get all pages
        of the same revision, request the next pages with `revision`.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/KeysOnly'
        - $ref: '#/components/parameters/CountOnly'
        - $ref: '#/components/parameters/Reverse'
        - $ref: '#/components/parameters/Folders'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/ConsistencyHeader'
        - $ref: '#/components/parameters/MaxStaleness'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Revision'
      responses:
        '200': {$ref: '#/components/responses/List'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRead'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/Compacted'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headKeys
      tags: [keys]
      summary: Returns the headers of a list
      description: The same as GET, without the list.
      parameters:
        - $ref: '#/components/parameters/Limit'
        - $ref: '#/components/parameters/KeysOnly'
        - $ref: '#/components/parameters/CountOnly'
        - $ref: '#/components/parameters/Reverse'
        - $ref: '#/components/parameters/Folders'
        - $ref: '#/components/parameters/Cursor'
        - $ref: '#/components/parameters/Consistency'
        - $ref: '#/components/parameters/ConsistencyHeader'
        - $ref: '#/components/parameters/MaxStaleness'
        - $ref: '#/components/parameters/MinRevision'
        - $ref: '#/components/parameters/Revision'
      responses:
        '200': {$ref: '#/components/responses/ListHead'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRead'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/Compacted'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: deleteKeys
      tags: [keys]
      summary: Deletes a range of keys
      description: >-
        Deletes, in one revision, all keys that have the prefix and are in the range from `start`
        (inclusive) to `end` (exclusive). At least `prefix`, or both `start` and `end`, must be
        given. An empty prefix selects all keys.
      parameters:
        - $ref: '#/components/parameters/Session'
        - $ref: '#/components/parameters/Sequence'
      responses:
        '200': {$ref: '#/components/responses/KeysDeleted'}
        '307': {$ref: '#/components/responses/Redirect'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSession'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SessionOrder'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /txn:
    post:
      operationId: transact
      tags: [keys]
      summary: Runs a transaction
      description: >-
        Runs `success` if all comparisons hold, otherwise `failure`. All operations take effect in
        one revision, and no other request sees only a part of them. Each list has at most 128
        elements, and can write each key only once. At most 16 comparisons are of ranges.
      parameters:
        - $ref: '#/components/parameters/Session'
        - $ref: '#/components/parameters/Sequence'
      requestBody: {$ref: '#/components/requestBodies/Transaction'}
      responses:
        '200': {$ref: '#/components/responses/TransactionDone'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSessionOrLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SessionOrder'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /session:
    post:
      operationId: openSession
      tags: [sessions]
      summary: Opens a session
      description: >-
        In a session, writes can be repeated safely; see `Anchor-Sequence`. A session ends when it
        has had no write for its TTL.
      responses:
        '200': {$ref: '#/components/responses/SessionOpened'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/OriginNotAllowed'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/SessionsFull'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /session/{id}:
    parameters:
      - $ref: '#/components/parameters/SessionId'
    delete:
      operationId: closeSession
      tags: [sessions]
      summary: Closes a session
      responses:
        '200': {$ref: '#/components/responses/Ok'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchSession'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/SessionExpired'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /watch:
    get:
      operationId: watchKeys
      tags: [watches]
      summary: Sends changes of keys as they happen
      description: >-
        Watches one key, or all keys with a prefix; exactly one of `key` and `prefix` must be given.
        The answer ends only with `to`, and needs HTTP/1.1. Changes are sent in the order of their
        revisions, and none is left out. If the connection ends, any server can continue after the
        `Last-Event-ID`.
      parameters:
        - $ref: '#/components/parameters/WatchedKey'
        - $ref: '#/components/parameters/WatchedPrefix'
        - $ref: '#/components/parameters/From'
        - $ref: '#/components/parameters/To'
        - $ref: '#/components/parameters/EventsWithPrevious'
        - $ref: '#/components/parameters/Progress'
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200': {$ref: '#/components/responses/Events'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /lease:
    get:
      operationId: listLeases
      tags: [leases]
      summary: Lists the caller's leases, or with `operate` all
      responses:
        '200': {$ref: '#/components/responses/Leases'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headLeases
      tags: [leases]
      summary: Returns the headers of the list of leases
      responses:
        '200': {$ref: '#/components/responses/LeasesHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: grantLease
      tags: [leases]
      summary: Grants a lease
      description: >-
        The lease expires when it has not been renewed for its TTL. Its keys are then deleted in one
        revision.
      parameters:
        - $ref: '#/components/parameters/Ttl'
      responses:
        '200': {$ref: '#/components/responses/LeaseGranted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/OriginNotAllowed'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/LeasesFull'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
  /lease/{id}:
    parameters:
      - $ref: '#/components/parameters/LeaseId'
    get:
      operationId: getLease
      tags: [leases]
      summary: Returns a lease and its keys
      description: Returns the lease as the leader knows it.
      responses:
        '200': {$ref: '#/components/responses/Lease'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headLease
      tags: [leases]
      summary: Returns the headers of a lease
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: revokeLease
      tags: [leases]
      summary: Ends a lease
      description: Deletes the keys of the lease, all of them in one revision.
      responses:
        '200': {$ref: '#/components/responses/LeaseRevoked'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /lease/owner/{id}:
    parameters:
      - name: id
        in: path
        required: true
        description: The `owner_id` of the leases. The user may have been removed.
        schema: {type: integer, minimum: 1}
    delete:
      operationId: revokeLeasesOfOwner
      tags: [leases]
      summary: Ends all leases of a user
      description: Deletes their keys in one revision. Needs `root` and feature level 8.
      responses:
        '200': {$ref: '#/components/responses/LeasesRevoked'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/QuotaRefused'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /lease/{id}/keepalive:
    parameters:
      - $ref: '#/components/parameters/LeaseId'
    post:
      operationId: keepLeaseAlive
      tags: [leases]
      summary: Renews a lease
      description: >-
        Renews the lease for its full TTL. If the answer is 404, the lease has ended or is about to
        end. The request can be repeated as often as needed.
      responses:
        '200': {$ref: '#/components/responses/LeaseGranted'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchLease'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /lock/{name}:
    parameters:
      - $ref: '#/components/parameters/LockName'
    post:
      operationId: acquireLock
      tags: [locks]
      summary: Acquires a lock
      description: >-
        Joins the queue for the lock, and is answered when the client holds the lock. A client that
        closes the connection gives up its place in the queue. The holder must renew the lease,
        because the lock ends with it. After a 504, the place in the queue may remain until its TTL
        has passed.
      parameters:
        - $ref: '#/components/parameters/LockTtl'
        - $ref: '#/components/parameters/Wait'
        - name: Anchor-Lock-Text
          in: header
          description: The value of the client's key in the queue; up to 256 bytes, percent-encoded.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/LockAcquired'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/LockHeld'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/LeasesFull'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      operationId: releaseLock
      tags: [locks]
      summary: Releases a lock
      parameters:
        - $ref: '#/components/parameters/Token'
      responses:
        '200': {$ref: '#/components/responses/LockReleased'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/LockNotHeld'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /settings:
    get:
      operationId: getSettings
      tags: [settings]
      summary: Returns the replicated settings
      description: Returns the settings as this server has applied them.
      responses:
        '200': {$ref: '#/components/responses/Settings'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headSettings
      tags: [settings]
      summary: Returns the headers of the settings
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: putSettings
      tags: [settings]
      summary: Changes replicated settings
      description: >-
        Changes only the settings that the request names. The answer contains all settings.
      parameters:
        - name: force
          in: query
          description: Switches compression off even if the plain values would not fit into memory.
          schema: {type: boolean}
      requestBody: {$ref: '#/components/requestBodies/Settings'}
      responses:
        '200': {$ref: '#/components/responses/Settings'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/LevelNotReported'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /compact:
    post:
      operationId: compact
      tags: [settings]
      summary: Drops the history before a revision
      description: The state and the changes of the revision itself stay.
      parameters:
        - name: revision
          in: query
          required: true
          description: The oldest revision to keep; at most the current one.
          schema: {type: integer, minimum: 1}
      responses:
        '200': {$ref: '#/components/responses/CompactionDone'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '410': {$ref: '#/components/responses/AlreadyCompacted'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /quotas:
    parameters:
      - name: writers_of
        in: query
        description: A prefix. Adds `unlimited` to the answer, and needs `operate`.
        schema: {type: string}
    get:
      operationId: getQuotas
      tags: [settings]
      summary: Returns the quotas with their use, and the owners of leases and sessions
      description: >-
        A user without `operate` gets only the quotas that bind it. The read is linearizable.
      responses:
        '200': {$ref: '#/components/responses/Quotas'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headQuotas
      tags: [settings]
      summary: Returns the headers of the quotas
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /quotas/prefix:
    post:
      operationId: setPrefixQuota
      tags: [settings]
      summary: Changes the quota of a prefix
      description: Needs feature level 8. Prefixes with quotas must not overlap.
      requestBody: {$ref: '#/components/requestBodies/PrefixQuota'}
      responses:
        '200': {$ref: '#/components/responses/QuotaSet'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchQuota'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/QuotaRefused'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /quotas/user:
    post:
      operationId: setUserQuota
      tags: [settings]
      summary: Changes the quota of a user
      description: Needs feature level 8.
      requestBody: {$ref: '#/components/requestBodies/UserQuota'}
      responses:
        '200': {$ref: '#/components/responses/QuotaSet'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchQuota'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/QuotaRefused'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /compression:
    get:
      operationId: getCompression
      tags: [settings]
      summary: Returns the sizes, the excluded prefixes and the dictionaries of compression
      description: Needs the `monitor` permission. The read is linearizable.
      responses:
        '200': {$ref: '#/components/responses/Compression'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headCompression
      tags: [settings]
      summary: Returns the headers of the state of compression
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /compression/excluded:
    put:
      operationId: putExcludedPrefixes
      tags: [settings]
      summary: Replaces the prefixes of keys whose values are not compressed
      description: Excluding further keys retires all dictionaries.
      requestBody: {$ref: '#/components/requestBodies/ExcludedPrefixes'}
      responses:
        '200': {$ref: '#/components/responses/CompressionChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    post:
      operationId: changeExcludedPrefixes
      tags: [settings]
      summary: Adds and removes excluded prefixes, and leaves the others
      description: Needs feature level 8. Excluding further keys retires all dictionaries.
      requestBody: {$ref: '#/components/requestBodies/PrefixChanges'}
      responses:
        '200': {$ref: '#/components/responses/CompressionChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchPrefix'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/PrefixesRefused'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /compression/retire:
    post:
      operationId: retireDictionaries
      tags: [settings]
      summary: Retires all dictionaries
      description: The leader rewrites their values in the background.
      responses:
        '200': {$ref: '#/components/responses/CompressionChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}

  /auth:
    get:
      operationId: getAccess
      tags: [access]
      summary: Returns whether access control is on, and the request's user
      description: Any user may send this request.
      parameters:
        - $ref: '#/components/parameters/AccessConsistency'
      responses:
        '200': {$ref: '#/components/responses/AccessStatus'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headAccess
      tags: [access]
      summary: Returns the headers of the state of access control
      parameters:
        - $ref: '#/components/parameters/AccessConsistency'
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /auth/enable:
    post:
      operationId: enableAccess
      tags: [access]
      summary: Switches access control on
      description: >-
        Needs the credentials of a user with the `root` permission, even while access control is
        off.
      requestBody: {$ref: '#/components/requestBodies/EnableAccess'}
      responses:
        '200': {$ref: '#/components/responses/AccessSwitched'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/disable:
    post:
      operationId: disableAccess
      tags: [access]
      summary: Switches access control off
      description: Users and roles are kept.
      responses:
        '200': {$ref: '#/components/responses/AccessSwitched'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/password:
    post:
      operationId: changeOwnPassword
      tags: [access]
      summary: Changes a user's password, given the old one
      description: >-
        Needs no permission. The credentials are those in the body; the header
        `Authorization` is ignored. A body without them is answered with 401.
      requestBody: {$ref: '#/components/requestBodies/PasswordChange'}
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/token:
    post:
      operationId: replaceOwnToken
      tags: [access]
      summary: Replaces the token of this request with a new one
      description: >-
        Needs no permission. Only this answer shows the new token. A password,
        a login or a certificate is answered with 400.
      responses:
        '200': {$ref: '#/components/responses/TokenAdded'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/users:
    get:
      operationId: listUsers
      tags: [access]
      summary: Lists all users
      responses:
        '200': {$ref: '#/components/responses/Users'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headUsers
      tags: [access]
      summary: Returns the headers of the list of users
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /auth/users/{name}:
    parameters:
      - $ref: '#/components/parameters/AccessName'
    get:
      operationId: getUser
      tags: [access]
      summary: Returns a user
      responses:
        '200': {$ref: '#/components/responses/User'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headUser
      tags: [access]
      summary: Returns the headers of a user
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    post:
      operationId: addUser
      tags: [access]
      summary: Adds a user
      description: Only this answer shows the token.
      requestBody: {$ref: '#/components/requestBodies/NewUser'}
      responses:
        '200': {$ref: '#/components/responses/UserAdded'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    put:
      operationId: changeUser
      tags: [access]
      summary: Changes a user's roles or password
      requestBody: {$ref: '#/components/requestBodies/UserChange'}
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    delete:
      operationId: removeUser
      tags: [access]
      summary: Removes a user
      description: After the answer, no write of this user takes effect.
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/users/{name}/tokens:
    parameters:
      - $ref: '#/components/parameters/AccessName'
    post:
      operationId: addToken
      tags: [access]
      summary: Gives a user another token
      description: Only this answer shows the token. The user's other tokens stay valid.
      responses:
        '200': {$ref: '#/components/responses/TokenAdded'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/users/{name}/tokens/{id}:
    parameters:
      - $ref: '#/components/parameters/AccessName'
      - $ref: '#/components/parameters/TokenId'
    delete:
      operationId: revokeToken
      tags: [access]
      summary: Revokes a token
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /auth/roles:
    get:
      operationId: listRoles
      tags: [access]
      summary: Lists all roles
      responses:
        '200': {$ref: '#/components/responses/UserRoles'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headRoles
      tags: [access]
      summary: Returns the headers of the list of roles
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /auth/roles/{name}:
    parameters:
      - $ref: '#/components/parameters/AccessName'
    get:
      operationId: getRole
      tags: [access]
      summary: Returns a role
      responses:
        '200': {$ref: '#/components/responses/UserRole'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headRole
      tags: [access]
      summary: Returns the headers of a role
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    put:
      operationId: setRole
      tags: [access]
      summary: Adds or replaces a role
      description: The role `root` cannot be changed.
      requestBody: {$ref: '#/components/requestBodies/RoleChange'}
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '411': {$ref: '#/components/responses/NoLength'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    delete:
      operationId: removeRole
      tags: [access]
      summary: Removes a role
      description: Its users lose the role. The role `root` cannot be removed.
      responses:
        '200': {$ref: '#/components/responses/AccessChanged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/NoSuchUserOrRole'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AccessConflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /status:
    get:
      operationId: getStatus
      tags: [cluster]
      summary: Returns the status of this server and its cluster
      description: Returns what this server knows, without asking other servers.
      responses:
        '200': {$ref: '#/components/responses/Status'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headStatus
      tags: [cluster]
      summary: Returns the headers of the status
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /events:
    get:
      operationId: watchEvents
      tags: [cluster]
      summary: Returns the events of this server
      description: >-
        Returns this server's log without its debug messages: elections and their reasons, changes
        of members, snapshots, problems with the disk. The server keeps the last 1,000 events. Their
        ids also increase from one start to the next. With `Accept: application/json`, the answer is
        a list of the events that the server has. Otherwise it is a stream that does not end, and
        needs HTTP/1.1. A client that reads the stream too slowly misses events, which shows as a
        gap in the ids.
      parameters:
        - $ref: '#/components/parameters/FromEvent'
        - $ref: '#/components/parameters/LastEventId'
      responses:
        '200': {$ref: '#/components/responses/OperatorEvents'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /record:
    get:
      operationId: getRecord
      tags: [cluster]
      summary: Returns this server's record of a period
      description: For `anchorctl report`. It needs no quorum.
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Until'
      responses:
        '200': {$ref: '#/components/responses/Record'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /record/events:
    get:
      operationId: getRecordedEvents
      tags: [cluster]
      summary: Returns the events in this server's record
      description: Includes the events before a restart. It needs no quorum.
      parameters:
        - $ref: '#/components/parameters/Since'
        - $ref: '#/components/parameters/Until'
      responses:
        '200': {$ref: '#/components/responses/RecordedEvents'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /record/history:
    get:
      operationId: getHistory
      tags: [cluster]
      summary: Returns the charts and incidents of all members
      description: Waits up to 20 seconds for the members' records. It needs no quorum.
      parameters:
        - name: period
          in: query
          description: The length of the period, which ends now.
          schema: {type: string, enum: [1h, 1d, 3d], default: 1h}
      responses:
        '200': {$ref: '#/components/responses/History'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /snapshot:
    post:
      operationId: takeSnapshot
      tags: [cluster]
      summary: Saves a snapshot of this server's data
      description: If the newest snapshot already contains all data, no new one is saved.
      responses:
        '200': {$ref: '#/components/responses/SnapshotTaken'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/SnapshotInProgress'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /purge:
    post:
      operationId: purge
      tags: [cluster]
      summary: Removes deleted and compacted values from this server's files
      description: >-
        Saves a snapshot, removes the older ones, and writes the log's files again. A leader first
        drops the changes of the last compaction's revision from the history of all members.
      responses:
        '200': {$ref: '#/components/responses/Purged'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /backup:
    get:
      operationId: getBackup
      tags: [cluster]
      summary: Returns a snapshot of this server's data
      description: >-
        Returns the file of a snapshot, which is verified before the first byte is sent. The
        snapshot contains every write that was acknowledged before the request; without a quorum, it
        contains what this server has. If the connection ends early, the file is not a valid backup.
      parameters:
        - $ref: '#/components/parameters/KnownLevel'
      responses:
        '200': {$ref: '#/components/responses/Backup'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AgentTooOld'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /backup/log:
    get:
      operationId: getBackupLog
      tags: [cluster]
      summary: Returns committed entries of the log
      description: >-
        Returns about 4 MiB of entries at most, for a continuous backup. The headers describe the
        end of the log, which includes every write that was acknowledged before the request.
      parameters:
        - name: from
          in: query
          description: The index of the first entry. Without it, the body is empty.
          schema: {type: integer, minimum: 1}
        - $ref: '#/components/parameters/KnownLevel'
      responses:
        '200': {$ref: '#/components/responses/BackupLog'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/AgentTooOld'}
        '410': {$ref: '#/components/responses/EntryCompacted'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /backup/report:
    post:
      operationId: reportBackup
      tags: [cluster]
      summary: Tells the cluster how old a continuous backup is
      description: Needs no quorum, and writes nothing to the log.
      requestBody: {$ref: '#/components/requestBodies/BackupReport'}
      responses:
        '200': {$ref: '#/components/responses/Ok'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '409': {$ref: '#/components/responses/ReportRefused'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/UnsupportedMediaType'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    delete:
      operationId: retireBackup
      tags: [cluster]
      summary: Makes the cluster forget a backup until its next report
      parameters:
        - name: target
          in: query
          description: May be left out if the cluster knows only one backup.
          schema: {type: string}
      responses:
        '200': {$ref: '#/components/responses/BackupRetired'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '404': {$ref: '#/components/responses/UnknownBackup'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /metrics:
    get:
      operationId: getMetrics
      tags: [health]
      summary: Returns metrics for Prometheus
      responses:
        '200': {$ref: '#/components/responses/Metrics'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headMetrics
      tags: [health]
      summary: Returns the headers of the metrics
      responses:
        '200': {$ref: '#/components/responses/Metrics'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /cluster:
    parameters:
      - name: events_after
        in: query
        description: Leaves out the events and warnings up to this serial number.
        schema: {$ref: '#/components/schemas/Number'}
    get:
      operationId: getCluster
      tags: [cluster]
      summary: Describes all servers, as the web console shows them
      description: The texts are for people, and may change between versions.
      responses:
        '200': {$ref: '#/components/responses/Cluster'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headCluster
      tags: [cluster]
      summary: Returns the headers of that description
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /clients:
    get:
      operationId: getClients
      tags: [cluster]
      summary: Lists the clients of all servers, the heaviest first
      description: Rates are averages of the last few seconds.
      responses:
        '200': {$ref: '#/components/responses/Clients'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headClients
      tags: [cluster]
      summary: Returns the headers of that list
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /usage:
    parameters:
      - name: prefix
        in: query
        description: Counts only the keys with this prefix.
        schema: {type: string}
      - name: depth
        in: query
        description: Levels of folders below the prefix.
        schema: {type: integer, minimum: 0, maximum: 16, default: 1}
      - name: limit
        in: query
        description: The number of folders.
        schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
      - name: separator
        in: query
        description: The byte that ends a folder.
        schema: {type: string, default: /}
    get:
      operationId: getUsage
      tags: [cluster]
      summary: Lists keys, bytes and history by folder, the largest first
      description: Needs the `read` permission for all keys with the prefix.
      responses:
        '200': {$ref: '#/components/responses/Usage'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headUsage
      tags: [cluster]
      summary: Returns the headers of that list
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '403': {$ref: '#/components/responses/Forbidden'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /members:
    get:
      operationId: getMembers
      tags: [cluster]
      summary: Lists the members of the cluster
      description: Returns the members as this server knows them.
      responses:
        '200': {$ref: '#/components/responses/Members'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
    head:
      operationId: headMembers
      tags: [cluster]
      summary: Returns the headers of the list of members
      responses:
        '200': {$ref: '#/components/responses/JsonHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthenticated'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '429': {$ref: '#/components/responses/TooManyAttempts'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unavailable'}
  /join:
    post:
      operationId: addServer
      tags: [cluster]
      summary: Adds a server, or changes its address
      description: >-
        Adds the server as a learner. It becomes a voter as soon as it has caught up, unless it is
        to stay a learner; `GET /members` shows the progress. The request is answered when the
        change is committed. Servers that are started with `--peers` send this request themselves.
      requestBody: {$ref: '#/components/requestBodies/Join'}
      responses:
        '200': {$ref: '#/components/responses/AdminDone'}
        '400': {$ref: '#/components/responses/BadAdminRequest'}
        '401': {$ref: '#/components/responses/AdminUnauthenticated'}
        '403': {$ref: '#/components/responses/AdminForbidden'}
        '408': {$ref: '#/components/responses/AdminTimeout'}
        '409': {$ref: '#/components/responses/AdminConflict'}
        '413': {$ref: '#/components/responses/AdminTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/AdminUnsupportedMediaType'}
        '417': {$ref: '#/components/responses/AdminExpectationFailed'}
        '429': {$ref: '#/components/responses/AdminTooManyAttempts'}
        '431': {$ref: '#/components/responses/AdminHeadersTooLarge'}
        '503': {$ref: '#/components/responses/AdminUnavailable'}
        '504': {$ref: '#/components/responses/AdminOutcomeUnknown'}
  /remove:
    post:
      operationId: removeServer
      tags: [cluster]
      summary: Removes a server
      description: >-
        Refused if the remaining voters that respond would not be a quorum, unless `force` is true.
        The last voter cannot be removed. Nor can the last one that is able to send a snapshot, while
        the others are waiting for one; the answer is then 503, `not_ready`.
      requestBody: {$ref: '#/components/requestBodies/Remove'}
      responses:
        '200': {$ref: '#/components/responses/AdminDone'}
        '400': {$ref: '#/components/responses/BadAdminRequest'}
        '401': {$ref: '#/components/responses/AdminUnauthenticated'}
        '403': {$ref: '#/components/responses/AdminForbidden'}
        '404': {$ref: '#/components/responses/NoSuchMember'}
        '408': {$ref: '#/components/responses/AdminTimeout'}
        '409': {$ref: '#/components/responses/AdminConflict'}
        '413': {$ref: '#/components/responses/AdminTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/AdminUnsupportedMediaType'}
        '417': {$ref: '#/components/responses/AdminExpectationFailed'}
        '429': {$ref: '#/components/responses/AdminTooManyAttempts'}
        '431': {$ref: '#/components/responses/AdminHeadersTooLarge'}
        '503': {$ref: '#/components/responses/AdminUnavailable'}
        '504': {$ref: '#/components/responses/AdminOutcomeUnknown'}
  /promote:
    post:
      operationId: promoteServer
      tags: [cluster]
      summary: Makes a learner a voter
      description: The learner must have caught up.
      requestBody: {$ref: '#/components/requestBodies/Promote'}
      responses:
        '200': {$ref: '#/components/responses/AdminDone'}
        '400': {$ref: '#/components/responses/BadAdminRequest'}
        '401': {$ref: '#/components/responses/AdminUnauthenticated'}
        '403': {$ref: '#/components/responses/AdminForbidden'}
        '404': {$ref: '#/components/responses/NoSuchMember'}
        '408': {$ref: '#/components/responses/AdminTimeout'}
        '409': {$ref: '#/components/responses/AdminConflict'}
        '413': {$ref: '#/components/responses/AdminTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/AdminUnsupportedMediaType'}
        '417': {$ref: '#/components/responses/AdminExpectationFailed'}
        '429': {$ref: '#/components/responses/AdminTooManyAttempts'}
        '431': {$ref: '#/components/responses/AdminHeadersTooLarge'}
        '503': {$ref: '#/components/responses/AdminUnavailable'}
        '504': {$ref: '#/components/responses/AdminOutcomeUnknown'}
  /transfer:
    post:
      operationId: transferLeadership
      tags: [cluster]
      summary: Transfers leadership
      description: The request is answered when the other server is the leader.
      requestBody: {$ref: '#/components/requestBodies/Transfer'}
      responses:
        '200': {$ref: '#/components/responses/AdminDone'}
        '400': {$ref: '#/components/responses/BadAdminRequest'}
        '401': {$ref: '#/components/responses/AdminUnauthenticated'}
        '403': {$ref: '#/components/responses/AdminForbidden'}
        '404': {$ref: '#/components/responses/NoSuchMember'}
        '408': {$ref: '#/components/responses/AdminTimeout'}
        '409': {$ref: '#/components/responses/AdminConflict'}
        '413': {$ref: '#/components/responses/AdminTooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '415': {$ref: '#/components/responses/AdminUnsupportedMediaType'}
        '417': {$ref: '#/components/responses/AdminExpectationFailed'}
        '429': {$ref: '#/components/responses/AdminTooManyAttempts'}
        '431': {$ref: '#/components/responses/AdminHeadersTooLarge'}
        '503': {$ref: '#/components/responses/AdminUnavailable'}
        '504': {$ref: '#/components/responses/AdminOutcomeUnknown'}
  /livez:
    parameters:
      - $ref: '#/components/parameters/Exclude'
    get:
      operationId: getLiveness
      tags: [health]
      summary: Checks whether the process works
      description: >-
        This check never depends on other servers. A server that is in a cluster shows the cluster's
        id in the last line, and in the header `Anchor-Cluster-Id`, which refusals have too.
      security: []
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
    head:
      operationId: headLiveness
      tags: [health]
      summary: Returns only the status code
      security: []
      responses:
        '200': {$ref: '#/components/responses/HealthyHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
  /readyz:
    parameters:
      - $ref: '#/components/parameters/Exclude'
    get:
      operationId: getReadiness
      tags: [health]
      summary: Checks whether this server can serve requests
      description: The server must know a leader, and its data must be at most a few seconds old.
      security: []
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unhealthy'}
    head:
      operationId: headReadiness
      tags: [health]
      summary: Returns only the status code
      security: []
      responses:
        '200': {$ref: '#/components/responses/HealthyHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unhealthy'}
  /health:
    parameters:
      - $ref: '#/components/parameters/Exclude'
    get:
      operationId: getHealth
      tags: [health]
      summary: The same as /readyz
      security: []
      responses:
        '200': {$ref: '#/components/responses/Healthy'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unhealthy'}
    head:
      operationId: headHealth
      tags: [health]
      summary: Returns only the status code
      security: []
      responses:
        '200': {$ref: '#/components/responses/HealthyHead'}
        '400': {$ref: '#/components/responses/BadRequest'}
        '408': {$ref: '#/components/responses/Timeout'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '414': {$ref: '#/components/responses/UriTooLong'}
        '417': {$ref: '#/components/responses/ExpectationFailed'}
        '431': {$ref: '#/components/responses/HeadersTooLarge'}
        '503': {$ref: '#/components/responses/Unhealthy'}
components:
  securitySchemes:
    token:
      description: A token of a user.
      type: http
      scheme: bearer
    password:
      description: The name and password of a user.
      type: http
      scheme: basic
    certificate:
      description: >-
        A client certificate whose common name is a user. Servers need `--tls-client-auth`. If the
        request also has the header `Authorization`, the header decides.
      type: mutualTLS

  parameters:
    Key:
      name: key
      in: path
      required: true
      description: >-
        Everything after `/kv/`, percent-decoded once: 1 to 4,096 bytes. A slash needs no encoding.
      schema: {type: string}
    KnownLevel:
      name: Anchor-Feature-Level
      in: header
      description: >-
        The newest feature level whose data the client can read. `GET /backup/log` requires this
        header.
      schema: {type: integer, minimum: 1}
    SessionId:
      name: id
      in: path
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    LeaseId:
      name: id
      in: path
      required: true
      schema: {$ref: '#/components/schemas/LeaseId'}
    AccessName:
      name: name
      in: path
      required: true
      schema: {$ref: '#/components/schemas/AccessName'}
    TokenId:
      name: id
      in: path
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    LockName:
      name: name
      in: path
      required: true
      description: >-
        Everything after `/lock/`, percent-decoded once: 1 to 4,000 bytes. A slash needs no
        encoding.
      schema: {type: string}
    Prefix:
      name: prefix
      in: query
      description: Selects the keys that begin with this prefix; at most 4,096 bytes.
      schema: {type: string}
    Start:
      name: start
      in: query
      description: The first key of the range (inclusive); at most 4,096 bytes.
      schema: {type: string}
    End:
      name: end
      in: query
      description: The end of the range (exclusive); at most 4,096 bytes.
      schema: {type: string}
    Limit:
      name: limit
      in: query
      description: Maximum number of keys on a page; 1 or more.
      schema: {type: integer, minimum: 1}
    KeysOnly:
      name: keys
      in: query
      description: Leaves out the values.
      schema: {type: boolean, default: false}
    CountOnly:
      name: count
      in: query
      description: Returns only the number of keys, in `count`.
      schema: {type: boolean, default: false}
    Reverse:
      name: reverse
      in: query
      description: Lists from the last key to the first.
      schema: {type: boolean, default: false}
    Folders:
      name: folders
      in: query
      description: >-
        Lists one level: keys with a `/` after the prefix are replaced by their folder, which ends
        with that `/`. `limit` counts keys and folders together. The user must be allowed to read
        some of the range, and gets only that part.
      schema: {type: boolean, default: false}
    Cursor:
      name: cursor
      in: query
      description: Continues after the page that had this `cursor`. An empty one begins the list.
      schema: {type: string}
    Redirect:
      name: redirect
      in: query
      description: A server that is not the leader answers 307 instead of forwarding.
      schema: {type: boolean, default: false}
    Consistency:
      name: consistency
      in: query
      description: >-
        `linearizable`: the read sees everything that was acknowledged before it began. `lease`: the
        same, as long as the clocks stay within the maximum drift. `stale`: returns the data that
        this server has, without asking the leader.
      schema: {$ref: '#/components/schemas/Consistency'}
    ConsistencyHeader:
      name: X-Consistency
      in: header
      description: >-
        Has the same effect as the parameter `consistency`. If both are given, they must agree.
      schema: {$ref: '#/components/schemas/Consistency'}
    MaxStaleness:
      name: max_staleness
      in: query
      description: >-
        For stale reads: the maximum age of the data. If this server's data may be older, the read
        is linearizable.
      schema: {$ref: '#/components/schemas/TimeSpan'}
    MinRevision:
      name: min_revision
      in: query
      description: >-
        The data must be at least as new as this revision. A revision in the future gets 400.
      schema: {$ref: '#/components/schemas/Number'}
    Revision:
      name: revision
      in: query
      description: >-
        Reads the data as it was at this revision. A revision in the future gets 400, a compacted
        one 410.
      schema: {type: integer, minimum: 1}
    Cas:
      name: cas
      in: query
      description: >-
        Requires that the key's `mod_revision` is this number, or with 0 that the key does not
        exist.
      schema: {$ref: '#/components/schemas/Number'}
    KeyLease:
      name: lease
      in: query
      description: The id of the lease that the key gets.
      schema: {type: integer, minimum: 1}
    Large:
      name: large
      in: query
      description: >-
        Allows a value of up to 1.5 MiB. A value above 1 MiB cannot have `ttl`.
      schema: {type: boolean}
    KeyTtl:
      name: ttl
      in: query
      description: >-
        Grants a lease with this TTL, from 1s to 8784h, for this key alone. The lease ends when the
        key is deleted or overwritten.
      schema: {$ref: '#/components/schemas/TimeSpan'}
    Previous:
      name: prev
      in: query
      description: Returns JSON with the previous key-value.
      schema: {type: boolean, default: false}
    IfMatch:
      name: If-Match
      in: header
      description: >-
        Requires that the key's ETag is one of these, or with `*` that the key exists. Weak tags
        never match.
      schema: {type: string}
    IfNoneMatch:
      name: If-None-Match
      in: header
      description: >-
        Requires that the key's ETag is none of these, or with `*` that the key does not exist.
      schema: {type: string}
    KnownTags:
      name: If-None-Match
      in: header
      description: >-
        The answer is 304 if the key's ETag is one of these, or with `*` if the key exists.
      schema: {type: string}
    Session:
      name: Anchor-Session
      in: header
      description: The id of the session that the write belongs to.
      schema: {type: integer, minimum: 1}
    Sequence:
      name: Anchor-Sequence
      in: header
      description: >-
        The number of the write in its session, beginning with 1. A write with the next number is
        executed. A write with the last number gets the first answer again, and has no effect. Any
        other number gets 409. A write that was answered 200 or 412 has used its number; a write
        that was answered 504 may have used it.
      schema: {type: integer, minimum: 1}
    WatchedKey:
      name: key
      in: query
      description: Watches this key; 1 to 4,096 bytes.
      schema: {type: string}
    WatchedPrefix:
      name: prefix
      in: query
      description: Watches all keys that begin with this prefix; at most 4,096 bytes.
      schema: {type: string}
    From:
      name: from
      in: query
      description: >-
        The first revision to show, which may be in the future. Without it, the watch shows what is
        written from now on.
      schema: {type: integer, minimum: 1}
    To:
      name: to
      in: query
      description: >-
        The last revision to show. The watch then ends with a `progress` event. Without `from`, it
        begins with the oldest change of the history.
      schema: {type: integer, minimum: 1}
    AccessConsistency:
      name: consistency
      in: query
      description: With `stale`, the server answers from its own data, and needs no quorum.
      schema: {type: string, enum: [linearizable, stale], default: linearizable}
    Since:
      name: since
      in: query
      description: The start of the period, as a Unix time in milliseconds.
      schema: {type: integer, minimum: 0}
    Until:
      name: until
      in: query
      description: The end of the period, as a Unix time in milliseconds.
      schema: {type: integer, minimum: 0}
    FromEvent:
      name: from
      in: query
      description: >-
        The first id to show. Without it, a list contains all events that the server keeps, and a
        stream only new ones. An id beyond the next one comes from an earlier start of the server:
        all events are shown.
      schema: {type: integer, minimum: 0}
    EventsWithPrevious:
      name: prev
      in: query
      description: Each event contains the previous key-value.
      schema: {type: boolean, default: false}
    Progress:
      name: progress
      in: query
      description: >-
        While there are no changes to show, `progress` events say up to which revision there were
        none.
      schema: {type: boolean, default: false}
    LastEventId:
      name: Last-Event-ID
      in: header
      description: >-
        The last id that the client saw. The stream continues after it and ignores `from`.
      schema: {type: integer, minimum: 1}
    Ttl:
      name: ttl
      in: query
      required: true
      description: The lease ends when it has not been renewed for this time; from 1s to 8784h.
      schema: {$ref: '#/components/schemas/TimeSpan'}
    LockTtl:
      name: ttl
      in: query
      required: true
      description: The TTL of the lock's lease; from 1s to 8784h.
      schema: {$ref: '#/components/schemas/TimeSpan'}
    Wait:
      name: wait
      in: query
      description: How long to wait for the lock, at most 1h. Without it, the request does not wait.
      schema: {$ref: '#/components/schemas/TimeSpan'}
    Token:
      name: token
      in: query
      required: true
      description: The token with which the lock is held.
      schema: {type: integer, minimum: 1}
    Exclude:
      name: exclude
      in: query
      description: Names of checks to ignore, separated by commas.
      schema: {type: string}

  requestBodies:
    Value:
      description: The value; at most 1 MiB, or 1.5 MiB with `large`.
      required: true
      content:
        application/octet-stream: {}
    Transaction:
      description: The transaction.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Transaction'}
    ExcludedPrefixes:
      description: All excluded prefixes.
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [excluded]
            properties:
              excluded: {$ref: '#/components/schemas/ExcludedPrefixes'}
    PrefixQuota:
      description: At least one limit. A missing one stays as it is.
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [prefix]
            properties:
              prefix: {type: string, description: 1 to 256 bytes.}
              prefix_encoding: {$ref: '#/components/schemas/Encoding'}
              bytes: {$ref: '#/components/schemas/Limit'}
              keys: {$ref: '#/components/schemas/Limit'}
    UserQuota:
      description: At least one limit. A missing one stays as it is.
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [user]
            properties:
              user: {type: string}
              leases: {$ref: '#/components/schemas/Limit'}
              sessions: {$ref: '#/components/schemas/Limit'}
    PrefixChanges:
      description: At least one prefix, and none in both lists.
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            properties:
              add: {$ref: '#/components/schemas/ExcludedPrefixes'}
              remove: {$ref: '#/components/schemas/ExcludedPrefixes'}
    BackupReport:
      description: The state of a backup.
      required: true
      content:
        application/json:
          schema:
            type: object
            additionalProperties: false
            required: [target, interval_ms]
            properties:
              target: {type: string, description: 1 to 512 bytes.}
              age_ms:
                description: Of the oldest write that it may lack. Null if nothing can be restored.
                type: [integer, 'null']
                minimum: 0
              interval_ms: {type: integer, minimum: 0, description: How often the log is stored.}
              cluster_id: {type: string, description: 16 hexadecimal digits.}
    Settings:
      description: The settings to change.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Settings'}
    EnableAccess:
      description: Whether plain connections between servers are acceptable.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/EnableAccess'}
    PasswordChange:
      description: The user, the old password and the new one.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/PasswordChange'}
    NewUser:
      description: The user's roles and credentials.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/NewUser'}
    UserChange:
      description: The fields to change; at least one.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/UserChange'}
    RoleChange:
      description: All permissions of the role.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/RoleChange'}
    Join:
      description: The server to add, or the member whose address changes.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Join'}
    Remove:
      description: The server to remove.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Remove'}
    Promote:
      description: The learner that becomes a voter.
      required: true
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Promote'}
    Transfer:
      description: The voter that becomes the leader.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Transfer'}

  headers:
    Revision:
      description: The store's revision after the write, or the revision that was read.
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    OptionalRevision:
      description: The store's revision. Absent if the server did not need the store to answer.
      schema: {$ref: '#/components/schemas/Number'}
    EntityTag:
      description: >-
        The key's `mod_revision` in double quotes. `"0"` means that the key does not exist.
      required: true
      schema: {type: string}
    AppliedIndex:
      description: The index of the last log entry that the answering server had applied.
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    OptionalAppliedIndex:
      description: >-
        The same as in other answers. Absent if the server did not need the store to answer.
      schema: {$ref: '#/components/schemas/Number'}
    AgeMs:
      description: >-
        Only in answers to stale reads: the maximum age of the data, in milliseconds. The answer
        contains everything that was committed that long ago. Absent if the age is not known.
      schema: {$ref: '#/components/schemas/Number'}
    CreateRevision:
      description: The revision that created the key.
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    Version:
      description: >-
        The number of writes since the key was created, including the one that created it.
      required: true
      schema: {$ref: '#/components/schemas/Number'}
    Lease:
      description: The id of the key's lease; 0 if it has none.
      required: true
      schema: {$ref: '#/components/schemas/LeaseId'}
    CacheControl:
      description: Caches must not reuse the answer without asking the server.
      required: true
      schema: {type: string}
    RetryAfter:
      description: The number of seconds after which to try again.
      schema: {$ref: '#/components/schemas/Number'}
    LeaderId:
      description: The leader's id, if it is known.
      schema: {type: string}

  responses:
    Value:
      description: The value. The type is `text/plain` if the value is UTF-8.
      headers: &value-headers
        ETag: {$ref: '#/components/headers/EntityTag'}
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Create-Revision: {$ref: '#/components/headers/CreateRevision'}
        Anchor-Version: {$ref: '#/components/headers/Version'}
        Anchor-Lease: {$ref: '#/components/headers/Lease'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
        Anchor-Age-Ms: {$ref: '#/components/headers/AgeMs'}
        X-Content-Type-Options:
          description: Tells browsers not to guess another type.
          schema: {type: string, enum: [nosniff]}
        Content-Security-Policy:
          description: Tells browsers not to run the value.
          schema: {type: string}
      content: &value-content
        text/plain:
          schema: {type: string}
        application/octet-stream: {}
    ValueHead:
      description: The key exists.
      headers: *value-headers
      content: *value-content
    NotModified:
      description: The client already has the current value.
      headers: *value-headers
    Written:
      description: The value is written.
      headers:
        ETag: {$ref: '#/components/headers/EntityTag'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        Anchor-Lease: {$ref: '#/components/headers/Lease'}
      content:
        text/plain:
          schema: {$ref: '#/components/schemas/OkLine'}
        application/json:
          schema: {$ref: '#/components/schemas/Written'}
    Deleted:
      description: The key was deleted, or did not exist.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        Anchor-Deleted:
          description: 1 if the key existed, otherwise 0.
          required: true
          schema: {type: integer, enum: [0, 1]}
      content:
        text/plain:
          schema: {$ref: '#/components/schemas/OkLine'}
        application/json:
          schema: {$ref: '#/components/schemas/Deleted'}
    List:
      description: A page of the list.
      headers: &list-headers
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
        Anchor-Age-Ms: {$ref: '#/components/headers/AgeMs'}
      content: &list-content
        application/json:
          schema: {$ref: '#/components/schemas/List'}
    ListHead:
      description: The list could be read.
      headers: *list-headers
      content: *list-content
    KeysDeleted:
      description: The keys are deleted.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/KeysDeleted'}
    TransactionDone:
      description: The transaction ran either `success` or `failure`.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/TransactionDone'}
    Compression:
      description: The state of compression.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Compression'}
    CompressionChanged:
      description: The change is applied.
      content: &changed
        application/json:
          schema:
            type: object
            required: [changed]
            properties:
              changed: {type: boolean, const: true}
    CompactionDone:
      description: The history is compacted. The answer has the current revision.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
      content:
        application/json:
          schema:
            type: object
            required: [revision]
            properties:
              revision: {$ref: '#/components/schemas/Number'}
    SessionOpened:
      description: The session is open.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/SessionOpened'}
    Events:
      description: >-
        Server-Sent Events. The stream does not end, except after `resync`. Each event has a name
        and JSON as its data. The last event of a revision has that revision as its id. The stream
        begins with an id that belongs to no event: the revision before the first one that is shown.
        About every 10 seconds, a comment shows that the server is still there; the `id` after it is
        the last revision up to which all changes have been shown. If the request accepts
        `text/event-stream`, as a browser's EventSource does, it gets such a stream even where the
        answer would be 503. This stream has no events, and ends immediately after a `retry` field.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/OptionalRevision'}
      content:
        text/event-stream:
          schema: {$ref: '#/components/schemas/EventStream'}
    OperatorEvents:
      description: >-
        The events, in the order of their ids. A stream begins with the id before the first event.
        About every 10 seconds, a comment in the stream shows that the server is still there. Where
        the answer would be 503, a request that accepts `text/event-stream` gets the same stream as
        for a watch.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/OperatorEvents'}
        text/event-stream:
          schema: {$ref: '#/components/schemas/OperatorEventStream'}
    Leases:
      description: All leases, in the order of their ids.
      headers: &leases-headers
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
      content: &leases-content
        application/json:
          schema: {$ref: '#/components/schemas/Leases'}
    LeasesHead:
      description: The leases could be read.
      headers: *leases-headers
      content: *leases-content
    LeaseGranted:
      description: The lease now lasts for its full TTL.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Lease'}
    Lease:
      description: The lease and its keys.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/LeaseStatus'}
    LeaseRevoked:
      description: The lease has ended.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/KeysDeleted'}
    LockAcquired:
      description: The client holds the lock.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/LockAcquired'}
    LockReleased:
      description: The lock is no longer held with this token.
      content:
        application/json:
          schema: {$ref: '#/components/schemas/LockReleased'}
    Ok:
      description: The session is closed.
      content:
        text/plain:
          schema: {$ref: '#/components/schemas/OkLine'}
    Settings:
      description: All settings.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/AllSettings'}
    AccessStatus:
      description: The state of access control.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/AccessStatus'}
    AccessSwitched:
      description: Whether access control is now on.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/AccessSwitched'}
    AccessChanged:
      description: The user or role was changed or removed.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/AccessChanged'}
    Users:
      description: All users, sorted by name.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Users'}
    User:
      description: The user.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/User'}
    UserAdded:
      description: The user was added, with a token if one was requested.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/UserAdded'}
    TokenAdded:
      description: The new token.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/TokenAdded'}
    UserRoles:
      description: All roles, including `root`, sorted by name.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/UserRoles'}
    UserRole:
      description: The role.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/UserRole'}
    Status:
      description: The server's state.
      headers: &uncached
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Status'}
    Cluster:
      description: The reports that this server has collected from all members.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Cluster'}
    Record:
      description: The record's files that cover the period. Empty if the server has none.
      headers: *uncached
      content:
        application/octet-stream:
          schema: {type: string}
    RecordedEvents:
      description: The earliest events of the period, about 1 MiB at most.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/RecordedEvents'}
    History:
      description: What the members' records show. The answer is reused for 5 seconds.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/History'}
    Clients:
      description: The load of each client.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Clients'}
    Usage:
      description: The space that the keys take.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Usage'}
    SnapshotTaken:
      description: >-
        The snapshot contains everything that the server had when it received the request.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/SnapshotTaken'}
    Purged:
      description: The files are purged. The answer says what may still have deleted values.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Purged'}
    SnapshotInProgress:
      description: Another snapshot is being saved.
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
    Backup:
      description: The file of a snapshot.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        Anchor-Digest:
          description: >-
            The digest of the state in the snapshot. `GET /status` shows the same.
          required: true
          schema: {$ref: '#/components/schemas/Hash'}
        Anchor-Stale:
          description: Present if no quorum confirmed the data, which may lack acknowledged writes.
          schema: {type: string, enum: ['true']}
      content:
        application/octet-stream:
          schema: {type: string}
    BackupLog:
      description: The records of consecutive entries.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
        Anchor-Cluster-Id:
          description: The id of the cluster, which the checksums of the records cover.
          required: true
          schema: {$ref: '#/components/schemas/Hash'}
        Anchor-Feature-Level:
          description: The feature level of the cluster at the end of the log.
          required: true
          schema: {$ref: '#/components/schemas/FeatureLevel'}
        Anchor-Time:
          description: The Unix time in seconds that a majority's clocks have reached; 0 if unknown.
          schema: {type: integer, minimum: 0}
        Anchor-Previous-Entry:
          description: Identifies the entry before `from`, if the server has it.
          schema: {$ref: '#/components/schemas/Hash'}
      content:
        application/octet-stream:
          schema: {type: string}
    Metrics:
      description: The metrics in the text format of Prometheus.
      headers: *uncached
      content:
        text/plain:
          schema: {type: string}
    Members:
      description: The members, and the change that is in progress.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Members'}
    AdminDone:
      description: The change is complete, or nothing had to be changed.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/AdminDone'}
    Healthy:
      description: >-
        All checks that are not excluded have passed. The answer has one line for each check.
      headers: &healthy
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Cluster-Id:
          description: The id of the server's cluster. Only `/livez` shows it.
          schema: {$ref: '#/components/schemas/Hash'}
      content:
        text/plain:
          schema: {$ref: '#/components/schemas/HealthLines'}
    Unhealthy:
      description: >-
        A check has failed, and its line begins with `[-]`; or the server accepts no more
        connections.
      headers:
        Cache-Control:
          description: The same as in other answers. Absent if the checks did not run.
          schema: {type: string}
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content:
        text/plain:
          schema: {type: string}
        application/json:
          schema: {$ref: '#/components/schemas/Error'}

    Redirect:
      description: The client must send the request to the leader.
      headers:
        Location:
          description: The address of the same request on the leader.
          required: true
          schema: {type: string}
        X-Raft-Leader:
          description: The leader's id.
          required: true
          schema: {type: string}
      content:
        text/plain:
          schema: {type: string}
    BadRequest:
      description: >-
        The request is malformed, or has an invalid key, parameter, header or body. The message says
        which.
      content: &error
        application/json:
          schema: {$ref: '#/components/schemas/Error'}
        text/plain:
          schema: {$ref: '#/components/schemas/ErrorLine'}
    BadRead:
      description: >-
        The request is malformed, has an invalid key, parameter, header or body, or names a revision
        in the future. The message says which.
      headers:
        Anchor-Revision: {$ref: '#/components/headers/OptionalRevision'}
        X-Applied-Index: {$ref: '#/components/headers/OptionalAppliedIndex'}
      content: *error
    BadAdminRequest:
      description: >-
        The request is malformed, or has an invalid parameter or body. The message says which.
      content:
        application/json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/AdminError'
              - $ref: '#/components/schemas/Error'
        text/plain:
          schema: {$ref: '#/components/schemas/ErrorLine'}
    NoSuchKey:
      description: The key does not exist.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
        Anchor-Age-Ms: {$ref: '#/components/headers/AgeMs'}
      content: *error
    NoSuchSession:
      description: The session has never existed.
      headers: *uncached
      content: *error
    NoSuchSessionOrLease:
      description: The session has never existed, or the lease does not exist or has ended.
      headers: *uncached
      content: *error
    NoSuchLease:
      description: The lease does not exist or has ended.
      headers: *uncached
      content: *error
    LockNotHeld:
      description: The lock is not held with this token, or no longer.
      headers: *uncached
      content: *error
    NoSuchMember:
      description: The member does not exist.
      headers: *uncached
      content: &admin-error
        application/json:
          schema: {$ref: '#/components/schemas/AdminError'}
    OriginNotAllowed:
      description: >-
        A web page of another origin sent the request, which was not applied. The server's option
        `--cors-origin` allows origins.
      content: *error
    Unauthenticated:
      description: The credentials are missing, wrong or revoked.
      headers: &challenge
        WWW-Authenticate:
          description: Sent twice, for the schemes `Bearer` and `Basic`.
          required: true
          schema: {type: string}
      content: *error
    AdminUnauthenticated:
      description: The credentials are missing, wrong or revoked.
      headers: *challenge
      content: *admin-error
    Forbidden:
      description: >-
        The user lacks a permission, or does not own the lease or session (`forbidden`), or a web
        page of another origin sent the request (`origin_not_allowed`). Nothing was applied.
      content: *error
    AdminForbidden:
      description: >-
        The user lacks the `operate` permission (`forbidden`), or a web page of another origin sent
        the request (`origin_not_allowed`). Nothing was applied.
      content: *admin-error
    TooManyAttempts:
      description: Too many wrong passwords came from the client's address.
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: *error
    AdminTooManyAttempts:
      description: Too many wrong passwords came from the client's address.
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: *admin-error
    NoSuchUserOrRole:
      description: A user, role or token that the request names does not exist.
      headers: *uncached
      content: *error
    AccessConflict:
      description: >-
        The user exists (`already_exists`), no user with the `root` permission would remain
        (`last_root`), there would be too many users, roles, tokens or ranges (`limit_reached`), or
        a peer port accepts plain connections (`insecure_peers`).
      content: *error
    QuotaSet:
      description: The quota holds for all later requests.
      content: *changed
    Quotas:
      description: The quotas and their use.
      headers: *uncached
      content:
        application/json:
          schema: {$ref: '#/components/schemas/Quotas'}
    NoSuchQuota:
      description: There is no such user, or no quota to remove.
      headers: *uncached
      content: *error
    QuotaRefused:
      description: >-
        The feature level is below 8 (`feature_level`), or more than 1,024 prefixes would have a
        quota (`limit_reached`).
      content: *error
    LeasesRevoked:
      description: The user has no lease left.
      content:
        application/json:
          schema:
            type: object
            required: [revision, leases, deleted]
            properties:
              revision: {$ref: '#/components/schemas/Number'}
              leases: {$ref: '#/components/schemas/Number'}
              deleted: {$ref: '#/components/schemas/Number'}
    NoSuchPrefix:
      description: A prefix to remove is not among the excluded ones.
      headers: *uncached
      content: *error
    PrefixesRefused:
      description: >-
        The feature level is below 8 (`feature_level`), or there would be more than 64 prefixes
        (`limit_reached`).
      content: *error
    AgentTooOld:
      description: The client's `Anchor-Feature-Level` is too low (`agent_too_old`).
      content: *error
    ReportRefused:
      description: >-
        The report is for another cluster (`other_cluster`), or the cluster knows too many backups
        (`limit_reached`).
      content: *error
    BackupRetired:
      description: The backup is retired.
      content:
        application/json:
          schema: {type: object, required: [target], properties: {target: {type: string}}}
    UnknownBackup:
      description: No backup has this target (`unknown_backup`). The message lists the targets.
      headers: *uncached
      content: *error
    EntryCompacted:
      description: This server's log no longer has the entry.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content: *error
    AlreadyCompacted:
      description: An earlier request has compacted the history to this revision or a later one.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
      content: *error
    LevelNotReported:
      description: >-
        Some members have not reported the new feature level (`feature_level`). The message names
        them. The code is the same if the request would lower the level. It is `limit_reached` if
        the values would not fit into memory without compression.
      content: *error
    EncodedValue:
      description: >-
        The value has a `Content-Encoding`, and readers would get the value without this header.
        Without the header, the bytes are stored unchanged.
      content: *error
    Timeout:
      description: >-
        The request took too long to arrive: over 10 s for its headers, or over 30 s in total.
      content: *error
    AdminTimeout:
      description: >-
        The request took too long to arrive: over 10 s for its headers, or over 30 s in total.
      content: *admin-error
    LockHeld:
      description: >-
        Another client holds the lock, and the wait has ended. The request has no place in the
        queue.
      content: *error
    SessionOrder:
      description: >-
        The number is neither the session's last number nor the next one, or the request's kept
        values do not fit (`limit_reached`).
      content: *error
    AdminConflict:
      description: >-
        Another change is in progress (`change_in_progress`), too few of the remaining voters
        respond (`quorum_at_risk`), or the server in question cannot do this now (`not_ready`).
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: *admin-error
    Compacted:
      description: The revision is compacted.
      headers:
        Cache-Control: {$ref: '#/components/headers/CacheControl'}
        Anchor-Compacted-Revision:
          description: The oldest revision that can be read.
          required: true
          schema: {$ref: '#/components/schemas/Number'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
        X-Applied-Index: {$ref: '#/components/headers/AppliedIndex'}
        Anchor-Age-Ms: {$ref: '#/components/headers/AgeMs'}
      content: *error
    SessionExpired:
      description: >-
        The session has ended. Nothing was applied now. Whether an earlier attempt of a write was
        applied can no longer be determined.
      headers: *uncached
      content: *error
    NoLength:
      description: The body has neither a `Content-Length` nor chunked encoding.
      content: *error
    ConditionFailed:
      description: The condition did not hold, and nothing was changed.
      headers:
        ETag: {$ref: '#/components/headers/EntityTag'}
        Anchor-Revision: {$ref: '#/components/headers/Revision'}
      content: *error
    TooLarge:
      description: >-
        The value is larger than 1 MiB, the body is larger than 2 MiB, or the previous values in the
        answer to a transaction would be larger than 2 MiB.
      content: *error
    AdminTooLarge:
      description: The body is larger than 2 MiB.
      content: *admin-error
    UriTooLong:
      description: The URI is longer than 16 KiB.
      headers: *uncached
      content: *error
    UnsupportedMediaType:
      description: The media type of the body is not supported; it must be JSON.
      content: *error
    AdminUnsupportedMediaType:
      description: The media type of the body is not supported; it must be JSON.
      content: *admin-error
    ExpectationFailed:
      description: The expectation is not supported; only `100-continue` is.
      content: *error
    AdminExpectationFailed:
      description: The expectation is not supported; only `100-continue` is.
      content: *admin-error
    SessionsFull:
      description: >-
        The maximum number of open sessions is reached (`overloaded`; setting `session_count`), or
        too many wrong passwords came from the client's address (`too_many_attempts`).
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: *error
    LeasesFull:
      description: >-
        The maximum number of leases is reached (`overloaded`; setting `lease_count`), or too many
        wrong passwords came from the client's address (`too_many_attempts`).
      headers:
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
      content: *error
    HeadersTooLarge:
      description: The headers are larger than 16 KiB, or there are more than 128.
      content: *error
    AdminHeadersTooLarge:
      description: The headers are larger than 16 KiB, or there are more than 128.
      content: *admin-error
    Unavailable:
      description: >-
        Nothing was applied. No leader is known (`no_leader`), too many requests are waiting
        (`overloaded`), the server is in no cluster, is shutting down or may lack the newest users
        (`not_ready`), its data differs from the majority's (`state_distrusted`), or it lacks disk
        space for the requested snapshot (`no_space`).
      headers: &retry
        Retry-After: {$ref: '#/components/headers/RetryAfter'}
        X-Raft-Leader: {$ref: '#/components/headers/LeaderId'}
      content: *error
    AdminUnavailable:
      description: Nothing was changed. The codes are the same as for keys.
      headers: *retry
      content:
        application/json:
          schema:
            anyOf:
              - $ref: '#/components/schemas/AdminError'
              - $ref: '#/components/schemas/Error'
        text/plain:
          schema: {$ref: '#/components/schemas/ErrorLine'}
    OutcomeUnknown:
      description: The write may or may not take effect, now or later.
      content: *error
    AdminOutcomeUnknown:
      description: >-
        The change may or may not take effect, now or later; `GET /members` shows whether it did.
      content: *admin-error
    NoSpace:
      description: >-
        The cluster's quota is reached, or no quorum has room on its disks (`no_space`), or the
        quota of a prefix or user is reached (`quota_exceeded`). Nothing was applied. Deletes still
        work.
      content: *error
    JsonHead:
      description: The headers of the answer to GET.
      headers:
        Cache-Control:
          description: The same as for GET.
          schema: {type: string}
      content:
        application/json: {}
    HealthyHead:
      description: All checks that are not excluded have passed.
      headers: *healthy
      content:
        text/plain: {}

  schemas:
    Number:
      description: An integer that every JSON parser represents exactly.
      type: integer
      minimum: 0
      maximum: 9007199254740991
    LeaseId:
      description: >-
        Up to 2^64 - 1. Only ids that clients of etcd have chosen are above 2^53 - 1, where some
        JSON parsers round.
      type: integer
      minimum: 0
    Encoding:
      description: The key or value beside this field is encoded in base64.
      type: string
      enum: [base64]
    Consistency:
      type: string
      enum: [linearizable, lease, stale]
      default: linearizable
    TimeSpan:
      description: 'A whole number with a unit: us, ms, s, m or h.'
      type: string
      pattern: '^[0-9]+(us|ms|s|m|h)$'
    OkLine:
      type: string
      examples: ["OK\n"]
    ErrorLine:
      description: The code and the message of an error.
      type: string
      examples: ["not_found: no such key\n"]
    HealthLines:
      type: string
      examples: ["[+]leader ok\n[+]log ok\n"]
    Leader:
      description: The leader, or null if this server does not know it.
      type: [object, 'null']
      required: [id, http_address]
      properties:
        id: {type: string}
        http_address: {type: string}
    ErrorCode:
      type: string
      enum:
        - agent_too_old
        - already_exists
        - bad_key
        - bad_parameter
        - bad_request
        - change_in_progress
        - compacted
        - condition_failed
        - feature_level
        - forbidden
        - insecure_peers
        - last_root
        - limit_reached
        - lock_held
        - method_not_allowed
        - no_leader
        - no_space
        - not_found
        - not_ready
        - origin_not_allowed
        - other_cluster
        - overloaded
        - quorum_at_risk
        - quota_exceeded
        - session_expired
        - session_order
        - state_distrusted
        - tls_required
        - too_large
        - too_many_attempts
        - unauthenticated
        - unknown_backup
        - unknown_outcome
    ErrorKind:
      description: The cause of `forbidden`, either `lacks_right` or `not_owner`.
      type: string
    Outcome:
      description: >-
        Whether the request may still take effect. `not_applied` means certainly not, `unknown`
        means perhaps, now or later.
      type: string
      enum: [not_applied, unknown]
    Error:
      type: object
      required: [error, code, outcome, leader]
      properties:
        error: {type: string, description: The message for people.}
        code: {$ref: '#/components/schemas/ErrorCode'}
        outcome: {$ref: '#/components/schemas/Outcome'}
        leader: {$ref: '#/components/schemas/Leader'}
        retry_after_ms: {$ref: '#/components/schemas/Number'}
        kind: {$ref: '#/components/schemas/ErrorKind'}
    AdminError:
      type: object
      required: [success, leader_hint, error, code, outcome, leader]
      properties:
        success: {type: boolean, const: false}
        leader_hint: {$ref: '#/components/schemas/LeaderHint'}
        error: {type: string, description: The message for people.}
        code: {$ref: '#/components/schemas/ErrorCode'}
        outcome: {$ref: '#/components/schemas/Outcome'}
        leader: {$ref: '#/components/schemas/Leader'}
        retry_after_ms: {$ref: '#/components/schemas/Number'}
        kind: {$ref: '#/components/schemas/ErrorKind'}
    AdminDone:
      type: object
      required: [success, leader_hint, error, leader]
      properties:
        success: {type: boolean, const: true}
        leader_hint: {$ref: '#/components/schemas/LeaderHint'}
        error: {type: 'null'}
        leader: {$ref: '#/components/schemas/Leader'}
    LeaderHint:
      description: The address at which the leader accepts requests, as host:port.
      type: [string, 'null']
    KeyValue:
      type: object
      required: [key, value, create_revision, mod_revision, version, lease]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        value: {type: string}
        encoding: {$ref: '#/components/schemas/Encoding'}
        create_revision: {$ref: '#/components/schemas/Number'}
        mod_revision: {$ref: '#/components/schemas/Number'}
        version: {$ref: '#/components/schemas/Number'}
        lease: {$ref: '#/components/schemas/LeaseId'}
    ListedKeyValue:
      description: A key-value; without the value if only keys were requested.
      type: object
      required: [key, create_revision, mod_revision, version, lease]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        value: {type: string}
        encoding: {$ref: '#/components/schemas/Encoding'}
        create_revision: {$ref: '#/components/schemas/Number'}
        mod_revision: {$ref: '#/components/schemas/Number'}
        version: {$ref: '#/components/schemas/Number'}
        lease: {$ref: '#/components/schemas/LeaseId'}
    PreviousKeyValue:
      description: The previous key-value, or null if there was none.
      oneOf:
        - $ref: '#/components/schemas/KeyValue'
        - type: 'null'
    Written:
      type: object
      required: [revision, prev]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        prev: {$ref: '#/components/schemas/PreviousKeyValue'}
    Deleted:
      type: object
      required: [revision, deleted, prev]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        deleted: {type: integer, enum: [0, 1]}
        prev: {$ref: '#/components/schemas/PreviousKeyValue'}
    KeysDeleted:
      type: object
      required: [revision, deleted]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        deleted: {$ref: '#/components/schemas/Number'}
    List:
      type: object
      required: [revision, kvs, count, more]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        kvs:
          type: array
          items: {$ref: '#/components/schemas/ListedKeyValue'}
        count:
          description: >-
            The number of keys in the range, including those in folders and on later pages, but not
            those of earlier pages.
          $ref: '#/components/schemas/Number'
        more: {type: boolean}
        next:
          description: The `start` of the next page, or its `end` in reverse order.
          type: string
        next_encoding: {$ref: '#/components/schemas/Encoding'}
        cursor:
          description: The `cursor` of the next page. It has only letters, digits, `-` and `_`.
          type: string
        folders:
          description: Present if the request has `folders=true`.
          type: array
          items: {$ref: '#/components/schemas/ListedFolder'}
    ListedFolder:
      type: object
      required: [prefix, count]
      properties:
        prefix: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        count:
          description: The number of keys in the folder, at any depth.
          $ref: '#/components/schemas/Number'
    SessionOpened:
      type: object
      required: [id, ttl_ms]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        ttl_ms: {$ref: '#/components/schemas/Number'}

    EventStream:
      description: The fields of each event. The data is described as the JSON that it contains.
      type: array
      items:
        oneOf:
          - $ref: '#/components/schemas/PutEvent'
          - $ref: '#/components/schemas/DeleteEvent'
          - $ref: '#/components/schemas/ProgressEvent'
          - $ref: '#/components/schemas/ResyncEvent'
    OperatorEventStream:
      description: The fields of each event. The data is described as the JSON that it contains.
      type: array
      items:
        type: object
        required: [id, event, data]
        properties:
          id: {$ref: '#/components/schemas/Number'}
          event: {type: string, const: event}
          data: {$ref: '#/components/schemas/OperatorEvent'}
    OperatorEvents:
      type: object
      required: [events]
      properties:
        events:
          type: array
          items: {$ref: '#/components/schemas/OperatorEvent'}
    RecordedEvents:
      type: object
      required: [events, dropped, next, recorded]
      properties:
        events:
          type: array
          items: {$ref: '#/components/schemas/OperatorEvent'}
        dropped: {type: integer, description: The number of events that the record has left out.}
        next: {type: [integer, 'null'], description: The value of `since` for the next page.}
        recorded: {type: boolean, description: Whether the server keeps a record.}
    History:
      type: object
      required: [from_ms, until_ms, charts, incidents, notes, missing]
      properties:
        from_ms: {$ref: '#/components/schemas/Number'}
        until_ms: {$ref: '#/components/schemas/Number'}
        charts:
          description: For the console of the same version. Null if there is no record.
          type: [object, 'null']
          additionalProperties: true
        incidents:
          description: As in `anchorctl report -o json`.
          type: array
          items: {type: object, additionalProperties: true}
        notes:
          type: array
          items: {type: string}
        missing:
          type: array
          items:
            type: object
            required: [member, reason, text]
            properties:
              member: {type: string}
              reason:
                type: string
                enum: [unreachable, no_record, unreadable, too_slow]
              text: {type: string}
    OperatorEvent:
      description: Besides these fields, an event has fields of its own, such as `term` and `index`.
      type: object
      required: [id, time, level, node, message]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        time: {type: string, description: 'In UTC, in the format of RFC 3339.'}
        level: {type: string, enum: [info, warn, error]}
        node: {type: string, description: This server's id.}
        message: {type: string}
      additionalProperties: {type: [string, integer]}
    PutEvent:
      type: object
      required: [event, data]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        event: {type: string, const: put}
        data:
          description: The new key-value.
          type: object
          required: [key, value, create_revision, mod_revision, version, lease]
          properties:
            key: {type: string}
            key_encoding: {$ref: '#/components/schemas/Encoding'}
            value: {type: string}
            encoding: {$ref: '#/components/schemas/Encoding'}
            create_revision: {$ref: '#/components/schemas/Number'}
            mod_revision: {$ref: '#/components/schemas/Number'}
            version: {$ref: '#/components/schemas/Number'}
            lease: {$ref: '#/components/schemas/LeaseId'}
            prev: {$ref: '#/components/schemas/PreviousKeyValue'}
    DeleteEvent:
      type: object
      required: [event, data]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        event: {type: string, const: delete}
        data:
          description: The key, and the revision that deleted it.
          type: object
          required: [key, mod_revision]
          properties:
            key: {type: string}
            key_encoding: {$ref: '#/components/schemas/Encoding'}
            mod_revision: {$ref: '#/components/schemas/Number'}
            prev: {$ref: '#/components/schemas/PreviousKeyValue'}
    ProgressEvent:
      type: object
      required: [id, event, data]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        event: {type: string, const: progress}
        data:
          description: All changes up to this revision have been shown.
          type: object
          required: [revision]
          properties:
            revision: {$ref: '#/components/schemas/Number'}
            stale:
              description: Present if the server's data may be more than five seconds old.
              type: boolean
    ResyncEvent:
      type: object
      required: [id, event, data]
      properties:
        id: {$ref: '#/components/schemas/Number'}
        event: {type: string, const: resync}
        data:
          description: >-
            The next changes are compacted. `compacted_revision` is the oldest revision that can be
            read, and `revision` is the store's revision. To continue, read the current state, then
            watch from the revision after the one that was read.
          type: object
          required: [compacted_revision, revision]
          properties:
            compacted_revision: {$ref: '#/components/schemas/Number'}
            revision: {$ref: '#/components/schemas/Number'}

    Lease:
      type: object
      required: [id, ttl_ms]
      properties:
        id: {$ref: '#/components/schemas/LeaseId'}
        ttl_ms: {$ref: '#/components/schemas/Number'}
        owner_id: {$ref: '#/components/schemas/Number'}
        owner: {$ref: '#/components/schemas/OwnerName'}
    OwnerName:
      description: The name of the user with `owner_id`; null if that user was removed.
      type: [string, 'null']
    Leases:
      type: object
      required: [leases]
      properties:
        leases:
          type: array
          items: {$ref: '#/components/schemas/Lease'}
    LeaseStatus:
      type: object
      required: [id, ttl_ms, remaining_ms, keys, more]
      properties:
        id: {$ref: '#/components/schemas/LeaseId'}
        ttl_ms: {$ref: '#/components/schemas/Number'}
        owner_id: {$ref: '#/components/schemas/Number'}
        owner: {$ref: '#/components/schemas/OwnerName'}
        remaining_ms:
          description: The lease does not expire before this time has passed.
          $ref: '#/components/schemas/Number'
        keys:
          description: The first 1,000 keys of the lease, in the order of their bytes.
          type: array
          items:
            oneOf:
              - type: string
              - $ref: '#/components/schemas/EncodedKey'
        more: {type: boolean, description: Whether there are more keys.}
    EncodedKey:
      description: A key that is not UTF-8.
      type: object
      required: [key, key_encoding]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
    LockAcquired:
      type: object
      required: [token, lease]
      properties:
        token:
          description: The token is higher than those of all earlier holders.
          $ref: '#/components/schemas/Number'
        lease:
          description: The lock ends with this lease.
          $ref: '#/components/schemas/Number'
    LockReleased:
      type: object
      required: [released]
      properties:
        released: {type: boolean, const: true}

    Transaction:
      type: object
      additionalProperties: false
      properties:
        compare:
          description: >-
            A comparison has `key`, or any of `prefix`, `start` and `end`.
            It must then hold for each key in that range; an empty range counts as a missing key.
          type: array
          items:
            oneOf:
              - $ref: '#/components/schemas/CompareNumber'
              - $ref: '#/components/schemas/CompareValue'
              - $ref: '#/components/schemas/CompareExistence'
        success: {$ref: '#/components/schemas/Operations'}
        failure: {$ref: '#/components/schemas/Operations'}
    CompareNumber:
      description: If the key does not exist, all its numbers are 0.
      type: object
      additionalProperties: false
      required: [target, op, value]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        prefix: {type: string}
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        start: {type: string}
        start_encoding: {$ref: '#/components/schemas/Encoding'}
        end: {type: string}
        end_encoding: {$ref: '#/components/schemas/Encoding'}
        target: {type: string, enum: [version, create_revision, mod_revision, lease]}
        op: {type: string, enum: ['=', '!=', '<', '>']}
        value:
          anyOf:
            - $ref: '#/components/schemas/Number'
            - $ref: '#/components/schemas/LeaseId'
    CompareValue:
      description: If the key does not exist, the comparison does not hold, whatever `op` is.
      type: object
      additionalProperties: false
      required: [target, op, value]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        prefix: {type: string}
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        start: {type: string}
        start_encoding: {$ref: '#/components/schemas/Encoding'}
        end: {type: string}
        end_encoding: {$ref: '#/components/schemas/Encoding'}
        target: {type: string, const: value}
        op: {type: string, enum: ['=', '!=', '<', '>']}
        value: {type: string}
        encoding: {$ref: '#/components/schemas/Encoding'}
    CompareExistence:
      type: object
      additionalProperties: false
      required: [target, op, value]
      properties:
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        prefix: {type: string}
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        start: {type: string}
        start_encoding: {$ref: '#/components/schemas/Encoding'}
        end: {type: string}
        end_encoding: {$ref: '#/components/schemas/Encoding'}
        target: {type: string, const: exists}
        op: {type: string, enum: ['=', '!=']}
        value: {type: boolean}
    Operations:
      type: array
      items:
        oneOf:
          - $ref: '#/components/schemas/PutOperation'
          - $ref: '#/components/schemas/DeleteOperation'
          - $ref: '#/components/schemas/GetOperation'
    PutOperation:
      description: Needs `value` or `keep_value`. To keep its value or lease, the key must exist.
      type: object
      additionalProperties: false
      required: [op, key]
      properties:
        op: {type: string, const: put}
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        value: {type: string}
        encoding: {$ref: '#/components/schemas/Encoding'}
        lease:
          description: The id of the key's lease; 0 or absent for none.
          $ref: '#/components/schemas/LeaseId'
        keep_value: {type: boolean, description: In place of `value`.}
        keep_lease: {type: boolean, description: In place of `lease`.}
        prev: {type: boolean, description: Returns the previous key-value.}
    DeleteOperation:
      description: >-
        Deletes one key, or the keys that meet all of `prefix`, `start` and `end` that are given.
        Without `prefix`, `start` needs `end`.
      type: object
      additionalProperties: false
      required: [op]
      properties:
        op: {type: string, const: delete}
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        prefix: {type: string}
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        start: {type: string}
        start_encoding: {$ref: '#/components/schemas/Encoding'}
        end: {type: string}
        end_encoding: {$ref: '#/components/schemas/Encoding'}
        prev: {type: boolean, description: Returns the previous key-values.}
    GetOperation:
      description: >-
        Reads one key, or the keys that meet all of `prefix`, `start` and `end` that are given.
      type: object
      additionalProperties: false
      required: [op]
      properties:
        op: {type: string, const: get}
        key: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
        prefix: {type: string}
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        start: {type: string}
        start_encoding: {$ref: '#/components/schemas/Encoding'}
        end: {type: string}
        end_encoding: {$ref: '#/components/schemas/Encoding'}
        limit: {type: integer, minimum: 1}
        keys: {type: boolean, description: Leaves out the values.}
        reverse: {type: boolean, description: Lists from the last key to the first.}
    TransactionDone:
      type: object
      required: [revision, succeeded, results]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        succeeded: {type: boolean, description: Whether all comparisons held.}
        results:
          description: The results of the operations that ran, in the same order.
          type: array
          items:
            oneOf:
              - $ref: '#/components/schemas/PutResult'
              - $ref: '#/components/schemas/DeleteResult'
              - $ref: '#/components/schemas/GetResult'
    PutResult:
      type: object
      required: [op]
      properties:
        op: {type: string, const: put}
        prev:
          description: The previous key-value, if it was requested and the key existed.
          $ref: '#/components/schemas/KeyValue'
    DeleteResult:
      type: object
      required: [op, deleted]
      properties:
        op: {type: string, const: delete}
        deleted: {$ref: '#/components/schemas/Number'}
        prev:
          description: The previous key-values, if they were requested and there were any.
          type: array
          items: {$ref: '#/components/schemas/KeyValue'}
    GetResult:
      type: object
      required: [op, kvs, count, more]
      properties:
        op: {type: string, const: get}
        kvs:
          type: array
          items: {$ref: '#/components/schemas/ListedKeyValue'}
        count: {$ref: '#/components/schemas/Number'}
        more: {type: boolean, description: Whether `limit` or the maximum of 2 MiB was reached.}

    HistoryRevisions:
      description: Maximum number of past revisions that are kept.
      type: integer
      minimum: 0
      maximum: 10000000
    HistoryBytes:
      description: Maximum size of the past keys and values that are kept, in bytes.
      type: integer
      minimum: 0
      maximum: 68719476736
    QuotaBytes:
      description: >-
        Maximum size of the store, in bytes. Above it, only requests that need no more space are
        accepted.
      type: integer
      minimum: 4096
      maximum: 17592186044416
    SessionTtlMs:
      description: How long a session lasts without a write, in milliseconds.
      type: integer
      minimum: 1000
      maximum: 86400000
    SessionCount:
      description: Maximum number of open sessions.
      type: integer
      minimum: 1
      maximum: 100000
    LeaseCount:
      description: Maximum number of leases.
      type: integer
      minimum: 1
      maximum: 10000000
    FeatureLevel:
      description: >-
        Which commands can be used. All members must know them. A cluster below level 6 raises
        itself to 6. Level 7 adds a fair limit on logins, and level 8 safer defaults for damaged
        commits, peer ports and leases. The level can never be lowered.
      type: integer
      minimum: 1
      maximum: 8
    Settings:
      type: object
      additionalProperties: false
      properties: &settings
        history_revisions: {$ref: '#/components/schemas/HistoryRevisions'}
        history_bytes: {$ref: '#/components/schemas/HistoryBytes'}
        quota_bytes: {$ref: '#/components/schemas/QuotaBytes'}
        session_ttl_ms: {$ref: '#/components/schemas/SessionTtlMs'}
        session_count: {$ref: '#/components/schemas/SessionCount'}
        lease_count: {$ref: '#/components/schemas/LeaseCount'}
        feature_level: {$ref: '#/components/schemas/FeatureLevel'}
        compression:
          description: 1 if values are compressed.
          type: integer
          minimum: 0
          maximum: 1
        etcd_rules:
          description: >-
            1 if etcd's API follows etcd's rules for users. Answers leave it out while it and
            `insecure_peers` are 0.
          type: integer
          minimum: 0
          maximum: 1
        insecure_peers:
          description: >-
            1 if the cluster has consent to peer ports without TLS. It exists from feature level 8
            on, and answers leave it out while it is 0. Only `POST /auth/enable` and the servers
            change it.
          type: integer
          minimum: 0
          maximum: 1
    AllSettings:
      type: object
      required:
        - history_revisions
        - history_bytes
        - quota_bytes
        - session_ttl_ms
        - session_count
        - lease_count
        - feature_level
      properties: *settings
    ExcludedPrefixes:
      description: At most 64 prefixes.
      type: array
      items:
        type: object
        additionalProperties: false
        required: [prefix]
        properties:
          prefix: {type: string}
          prefix_encoding: {$ref: '#/components/schemas/Encoding'}
    Compression:
      type: object
      required:
        - enabled
        - available
        - feature_level
        - revision
        - keys
        - compressed_values
        - store_bytes
        - stored_bytes
        - history_bytes
        - history_stored_bytes
        - excluded
        - hidden_prefixes
        - dictionaries
      properties:
        enabled: {type: boolean}
        available: {type: boolean, description: Whether the feature level is at least 6.}
        feature_level: {$ref: '#/components/schemas/Number'}
        revision: {$ref: '#/components/schemas/Number'}
        keys: {$ref: '#/components/schemas/Number'}
        compressed_values: {$ref: '#/components/schemas/Number'}
        store_bytes: {$ref: '#/components/schemas/Number'}
        stored_bytes: {$ref: '#/components/schemas/Number'}
        history_bytes: {$ref: '#/components/schemas/Number'}
        history_stored_bytes: {$ref: '#/components/schemas/Number'}
        excluded: {$ref: '#/components/schemas/ExcludedPrefixes'}
        hidden_prefixes:
          description: The number of excluded prefixes that the user may not see.
          $ref: '#/components/schemas/Number'
        dictionaries:
          type: array
          items: {$ref: '#/components/schemas/Dictionary'}
    Dictionary:
      type: object
      required: [number, bytes, state, values]
      properties:
        number: {$ref: '#/components/schemas/Number'}
        bytes: {$ref: '#/components/schemas/Number'}
        state: {type: string, enum: [current, older, retired]}
        values:
          description: The number of keys whose current value uses this dictionary.
          $ref: '#/components/schemas/Number'
        compact_revision:
          description: >-
            Present while old values in the history use the dictionary. A compaction to this
            revision drops them.
          $ref: '#/components/schemas/Number'

    AccessName:
      description: >-
        The name of a user or role. A new one has 1 to 64 letters, digits and `._@-`, and begins
        with a letter or digit. A user's may also contain `:`. With the setting `etcd_rules`, etcd's
        API creates any name of up to 256 bytes without control characters.
      type: string
      pattern: '^.{1,256}$'
    RoleNames:
      type: array
      items: {$ref: '#/components/schemas/AccessName'}
    Password:
      description: From 1 to 1,024 bytes.
      type: string
    Rights:
      type: array
      items: {type: string, enum: [monitor, operate, backup, root]}
    AccessStatus:
      description: With a user, it also has the permissions and keys of all the user's roles.
      type: object
      required: [enabled, feature_level, user, roles]
      properties:
        enabled: {type: boolean}
        feature_level: {$ref: '#/components/schemas/FeatureLevel'}
        user: {type: [string, 'null'], description: Null without valid credentials.}
        roles: {$ref: '#/components/schemas/RoleNames'}
        rights: {$ref: '#/components/schemas/Rights'}
        read: {$ref: '#/components/schemas/PermittedKeys'}
        write: {$ref: '#/components/schemas/PermittedKeys'}
    EnableAccess:
      type: object
      additionalProperties: false
      properties:
        insecure_peers:
          description: >-
            Must be true while a member accepts plain connections or is not connected. It gives
            consent to such peer ports, also if access control is on already.
          type: boolean
    AccessSwitched:
      type: object
      required: [enabled]
      properties:
        enabled: {type: boolean}
    AccessChanged:
      type: object
      required: [name]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
    Users:
      type: object
      required: [users]
      properties:
        users:
          type: array
          items: {$ref: '#/components/schemas/User'}
    User:
      type: object
      required: [name, roles, token_ids, has_password]
      properties:
        name: {$ref: '#/components/schemas/AccessName'}
        roles: {$ref: '#/components/schemas/RoleNames'}
        token_ids:
          type: array
          items: {$ref: '#/components/schemas/Number'}
        has_password: {type: boolean}
    NewUser:
      type: object
      additionalProperties: false
      properties:
        roles: {$ref: '#/components/schemas/RoleNames'}
        password: {$ref: '#/components/schemas/Password'}
        token:
          description: Whether to create a token. If absent, only a user without a password gets one.
          type: boolean
    UserChange:
      type: object
      additionalProperties: false
      properties:
        roles: {$ref: '#/components/schemas/RoleNames'}
        password: {$ref: '#/components/schemas/Password'}
        remove_password: {type: boolean, description: Cannot be combined with `password`.}
    PasswordChange:
      type: object
      additionalProperties: false
      required: [user, old_password, password]
      properties:
        user: {$ref: '#/components/schemas/AccessName'}
        old_password: {$ref: '#/components/schemas/Password'}
        password: {$ref: '#/components/schemas/Password'}
    UserAdded:
      type: object
      required: [name]
      properties: &new-token
        name: {$ref: '#/components/schemas/AccessName'}
        token: {type: string, pattern: '^anchor_[0-9a-f]{64}$'}
        token_id: {$ref: '#/components/schemas/Number'}
    TokenAdded:
      type: object
      required: [name, token, token_id]
      properties: *new-token
    UserRoles:
      type: object
      required: [roles]
      properties:
        roles:
          type: array
          items: {$ref: '#/components/schemas/UserRole'}
    UserRole:
      type: object
      required: [name, rights, read, write]
      properties: &user-role
        name: {$ref: '#/components/schemas/AccessName'}
        rights: {$ref: '#/components/schemas/Rights'}
        read: {$ref: '#/components/schemas/PermittedKeys'}
        write: {$ref: '#/components/schemas/PermittedKeys'}
    RoleChange:
      description: A list that is absent is empty. `name` must be absent or the name in the path.
      type: object
      additionalProperties: false
      properties: *user-role
    PermittedKeys:
      type: array
      items:
        oneOf:
          - $ref: '#/components/schemas/PermittedPrefix'
          - $ref: '#/components/schemas/PermittedRange'
    PermittedPrefix:
      type: object
      additionalProperties: false
      required: [prefix]
      properties:
        prefix: {type: string}
        key_encoding: {$ref: '#/components/schemas/Encoding'}
    PermittedRange:
      type: object
      additionalProperties: false
      required: [from]
      properties:
        from: {type: string, description: Inclusive.}
        to: {type: string, description: 'Exclusive. If absent, the range has no end.'}
        key_encoding: {$ref: '#/components/schemas/Encoding'}

    Role:
      description: A server whose role is not known is shown as `Follower`.
      type: string
      enum: [Leader, Follower, Candidate, Learner]
    Hash:
      description: 16 hexadecimal digits.
      type: string
      pattern: '^[0-9a-f]{16}$'
    NumberOrNull:
      type: [integer, 'null']
      minimum: 0
      maximum: 9007199254740991
    Peer:
      type: object
      required:
        [id, address, http_address, role, connected, match_index, last_contact_ms, replication]
      properties:
        id: {type: string}
        address: {type: string}
        http_address: {type: string}
        role: {$ref: '#/components/schemas/Role'}
        connected: {type: boolean}
        reachable:
          description: >-
            Whether the member is connected and, between voters, has answered a ping of the last
            seconds.
          type: boolean
        blocked:
          description: Small messages cross the path to the member, but large ones do not. Absent if false.
          type: boolean
        round_trip_us:
          description: The measured round trip to the member; null if there is none.
          $ref: '#/components/schemas/NumberOrNull'
        match_index:
          description: >-
            The index up to which the member's log is known to match the leader's; null unless this
            server is the leader.
          $ref: '#/components/schemas/NumberOrNull'
        last_contact_ms:
          description: >-
            The time since the member was last heard from; null unless this server is the leader.
          $ref: '#/components/schemas/NumberOrNull'
        replication:
          description: >-
            How this server replicates its log to the member. Null for the leader itself, and unless
            this server is the leader.
          oneOf:
            - $ref: '#/components/schemas/Replication'
            - type: 'null'
    Purged:
      type: object
      required:
        - node_id
        - revision
        - compacted_revision
        - history_from
        - dictionaries
        - sessions
        - sessions_with_values
        - other_files
      properties:
        node_id: {type: string}
        revision: {$ref: '#/components/schemas/Number'}
        compacted_revision:
          description: The revision that the last compaction has named; 0 if there was none.
          $ref: '#/components/schemas/Number'
        history_from:
          description: The history has the values that this revision and later ones have replaced.
          $ref: '#/components/schemas/Number'
        dictionaries: {$ref: '#/components/schemas/Number'}
        sessions: {$ref: '#/components/schemas/Number'}
        sessions_with_values:
          description: The sessions whose last answer has a value that was compacted.
          type: array
          items: {$ref: '#/components/schemas/Number'}
        other_files:
          description: Files and folders in or beside the data directory that were left as they are.
          type: array
          items: {type: string}
    SnapshotTaken:
      type: object
      required: [index, term, revision, bytes, digest]
      properties:
        index:
          description: The index of the last log entry whose effect is in the snapshot.
          $ref: '#/components/schemas/Number'
        term:
          description: The term of that entry.
          $ref: '#/components/schemas/Number'
        revision: {$ref: '#/components/schemas/Number'}
        bytes:
          description: The size of the snapshot's file.
          $ref: '#/components/schemas/Number'
        digest:
          description: The digest of the state in the snapshot, as `GET /status` shows it.
          $ref: '#/components/schemas/Hash'
    Replication:
      type: object
      required: [state, in_flight, sent_bytes, total_bytes]
      properties:
        state:
          description: >-
            `probe`: the leader searches for the point up to which the logs agree. `replicate`: it
            sends entries continuously. `snapshot`: it sends a snapshot, because its log no longer
            has the entries that the member lacks.
          type: string
          enum: [probe, replicate, snapshot]
        in_flight:
          description: The number of messages that the member has not acknowledged yet.
          $ref: '#/components/schemas/Number'
        sent_bytes:
          description: How much of the snapshot has been sent to the member.
          $ref: '#/components/schemas/Number'
        total_bytes:
          description: The size of that snapshot.
          $ref: '#/components/schemas/Number'
    Requests:
      type: object
      required: [count, p50_us, p99_us]
      properties:
        count:
          description: The number of requests answered with success since the server started.
          $ref: '#/components/schemas/Number'
        p50_us:
          description: The median latency of the last 1,000 requests, from arrival to answer.
          $ref: '#/components/schemas/Number'
        p99_us:
          description: The 99th percentile of these latencies.
          $ref: '#/components/schemas/Number'
    Tone: {type: string, enum: [plain, faint, good, accent, warning, bad]}
    Diagnosis:
      description: The cluster as this server sees it. Absent unless the server is a member.
      type: object
      required: [health, verdict, missing, next, findings]
      properties:
        health: &health {type: string, enum: [HEALTHY, DEGRADED, NO LEADER, NO QUORUM, ASKING]}
        verdict: &text {type: string}
        missing: &texts {type: array, items: *text}
        next: *text
        findings: &findings
          type: array
          items:
            type: object
            properties:
              tone: &tone {$ref: '#/components/schemas/Tone'}
              text: *text
              next: *text
        backups: *findings
    Clients:
      type: object
      required: [clients, missing]
      properties:
        clients:
          type: array
          items:
            type: object
            required: [kind, name, work_per_second]
            properties:
              kind: {type: string, enum: [user, certificate, address, others]}
              name: *text
              address: {type: string, description: The host of one of its connections.}
              requests_per_second: {type: number}
              work_per_second: {type: number}
              received_bytes_per_second: {type: number}
              sent_bytes_per_second: {type: number}
              refusals_per_second: {type: number}
              watches: {$ref: '#/components/schemas/Number'}
              prefix: {type: string, description: Present only if the caller may read its keys.}
              prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        missing: *texts
    Usage:
      type: object
      required: [revision, total, folders, omitted]
      properties:
        revision: {$ref: '#/components/schemas/Number'}
        total: {$ref: '#/components/schemas/PrefixUsage'}
        folders:
          type: array
          items: {$ref: '#/components/schemas/PrefixUsage'}
        omitted: {$ref: '#/components/schemas/Number'}
        owners: {$ref: '#/components/schemas/Owners'}
    Limit:
      description: Null means unlimited.
      type: [integer, 'null']
      minimum: 0
    Owners:
      description: The users who have a quota, or hold leases, sessions or logins.
      type: array
      items:
        type: object
        required: [owner_id, owner, leases, leased_keys, sessions, logins, bytes]
        properties:
          owner_id: {$ref: '#/components/schemas/Number'}
          owner: {$ref: '#/components/schemas/OwnerName'}
          leases: {$ref: '#/components/schemas/Number'}
          leases_limit: {$ref: '#/components/schemas/Limit'}
          leased_keys: {$ref: '#/components/schemas/Number'}
          sessions: {$ref: '#/components/schemas/Number'}
          sessions_limit: {$ref: '#/components/schemas/Limit'}
          logins: {$ref: '#/components/schemas/Number'}
          bytes:
            description: The size of the leases and sessions, without their keys.
            $ref: '#/components/schemas/Number'
    Quotas:
      type: object
      required: [prefixes, owners, access_control]
      properties:
        prefixes:
          type: array
          items:
            type: object
            required: [prefix, bytes, bytes_limit, keys, keys_limit]
            properties:
              prefix: *text
              prefix_encoding: {$ref: '#/components/schemas/Encoding'}
              bytes: {$ref: '#/components/schemas/Number'}
              bytes_limit: {$ref: '#/components/schemas/Limit'}
              keys: {$ref: '#/components/schemas/Number'}
              keys_limit: {$ref: '#/components/schemas/Limit'}
        owners: {$ref: '#/components/schemas/Owners'}
        access_control: {type: boolean, description: Whether it is on.}
        cluster:
          description: The settings that limit all teams together. Only with `operate`.
          type: object
          properties:
            bytes_limit: {$ref: '#/components/schemas/Number'}
            leases_limit: {$ref: '#/components/schemas/Number'}
            sessions_limit: {$ref: '#/components/schemas/Number'}
        unlimited:
          description: >-
            The first 100 ranges that the writers of the prefix `writers_of`, except root, may write
            and that quotas do not cover.
          $ref: '#/components/schemas/PermittedKeys'
        unlimited_count: {$ref: '#/components/schemas/Number'}
    PrefixUsage:
      type: object
      required: [prefix, depth, keys, bytes, changes, history_bytes]
      properties:
        prefix: *text
        prefix_encoding: {$ref: '#/components/schemas/Encoding'}
        depth: {$ref: '#/components/schemas/Number'}
        keys: {$ref: '#/components/schemas/Number'}
        bytes: {$ref: '#/components/schemas/Number'}
        changes: {$ref: '#/components/schemas/Number'}
        stored_bytes:
          description: The size with compressed values. Only with the `monitor` permission.
          $ref: '#/components/schemas/Number'
        history_bytes: {$ref: '#/components/schemas/Number'}
    Cluster:
      type: object
      required: [health, verdict, missing, next, findings, via, boot, nodes, history, events]
      properties:
        health: *health
        verdict: *text
        missing: *texts
        next: *text
        findings: *findings
        backups: *findings
        time: *text
        via: {type: string, description: The id of the server that answers.}
        boot: &count {$ref: '#/components/schemas/Number'}
        cluster_id: *text
        leader: {type: [string, 'null']}
        term: *count
        commit_index: *count
        voters: *count
        voters_up: *count
        columns: *texts
        nodes:
          type: array
          items:
            type: object
            properties:
              id: *text
              role: *text
              problem: {type: [string, 'null']}
              cells:
                description: One for each of the `columns`.
                type: array
                items: {type: object, properties: {text: *text, tone: *tone}}
              replication:
                type: [object, 'null']
                properties: {state: *text, tone: *tone, progress: {type: number}, text: *text}
        traffic:
          type: array
          items: {type: object, properties: {name: *text, rate: *text, p50: *text, p99: *text}}
        facts:
          type: array
          items: {type: object, properties: {name: *text, text: *text}}
        history:
          description: One sample per second of the last two minutes, the oldest first.
          type: array
          items:
            type: object
            properties:
              age_ms: *count
              writes_per_second: &measured {type: [number, 'null']}
              reads_per_second: *measured
              write_p50_us: *measured
              write_p99_us: *measured
              match_lag: {type: object, additionalProperties: *count}
        events:
          description: >-
            The newest 200 events of all servers. Serial numbers hold for one `via` and `boot`.
          type: array
          items: &mergedEvent
            type: object
            properties:
              serial: *count
              time: *text
              level: *text
              node: *text
              message: *text
              fields: *text
        warnings:
          description: The newest 100 warnings and errors, including those that are in `events`.
          type: array
          items: *mergedEvent
    Status:
      type: object
      required:
        - node_id
        - role
        - term
        - commit_index
        - applied_index
        - leader_id
        - leader_http_address
        - peers
        - replication_lag
        - revision
        - digest
        - state_trusted
        - short_of_disk
        - fsync_p99_us
        - commit_p99_us
        - writes
        - reads
        - keys
        - store_bytes
        - quota_bytes
        - uptime_ms
        - version
        - cluster_id
        - boot
      properties:
        node_id: {type: string}
        role: {$ref: '#/components/schemas/Role'}
        term: {$ref: '#/components/schemas/Number'}
        commit_index: {$ref: '#/components/schemas/Number'}
        applied_index: {$ref: '#/components/schemas/Number'}
        leader_id: {type: [string, 'null']}
        leader_http_address: {type: [string, 'null']}
        no_leader:
          description: >-
            Why there is no leader. Present only while no leader is known and an election should
            already have ended.
          type: object
          required: [reason, missing_votes]
          properties:
            reason: {type: string, description: 'One line, the same as in `GET /readyz`.'}
            missing_votes:
              description: The voters whose votes this server has requested but not received.
              type: array
              items: {type: string}
        peers:
          description: All members, including this server.
          type: array
          items: {$ref: '#/components/schemas/Peer'}
        replication_lag:
          description: On the leader, the number of entries by which each other member is behind.
          type: object
          additionalProperties: {$ref: '#/components/schemas/Number'}
        revision: {$ref: '#/components/schemas/Number'}
        digest:
          description: The digest of all data that this server has.
          $ref: '#/components/schemas/Hash'
        state_trusted: {type: boolean, description: 'If false, reads and writes get 503.'}
        history_contradicts:
          description: >-
            Present only if true: this server has committed writes that the leader's log
            contradicts. The server must be replaced.
          type: boolean
        short_of_disk: {type: boolean, description: The server's disk is nearly full.}
        short_of_memory:
          description: "Present only if true: the server's memory is nearly full."
          type: boolean
        write_trouble:
          description: >-
            Present only while the server has been delaying or refusing writes for more than two
            seconds. Says why.
          type: string
          enum: [log_too_long, overloaded, over_quota]
        overloaded_by:
          description: Present only while the server is overloaded. Names the heaviest client.
          type: string
        slow_disk: {type: boolean, description: Commits to the disk often take 100 ms or more.}
        disk_stall_ms:
          description: How long the disk has not finished a write. Absent below an election timeout.
          type: integer
        scrub:
          description: The reading of this server's files since it started. Only for a member.
          type: object
          additionalProperties: false
          required: [passes, read_bytes, findings, progress]
          properties:
            passes: {type: integer, minimum: 0}
            read_bytes: {type: integer, minimum: 0}
            findings: {type: integer, minimum: 0}
            progress:
              description: About how far the current pass is, from 0 to 1. Null between passes.
              type: [number, 'null']
        takeover:
          description: What the takeover of etcd's directory waits for. Present only during one.
          type: string
        repairs:
          description: Present only if the server's disk has had damaged data.
          type: object
          additionalProperties: false
          required: [ongoing, recent, last]
          properties:
            ongoing: {type: [string, 'null'], description: What a repair waits for.}
            recent: {type: integer, minimum: 0, description: The number of cases in 30 days.}
            last: {type: [string, 'null'], description: The last case.}
            only_doubts: {type: boolean, description: The repair is for an incomplete last commit and ends by itself.}
        backups:
          description: The continuous backups that agents have reported. Absent if there are none.
          type: array
          items:
            type: object
            additionalProperties: false
            required: [target, age_ms, age_limit_ms, behind, restorable, report_age_ms]
            properties:
              target: {type: string}
              age_ms: {type: integer, minimum: 0, description: Of the oldest write that it may lack.}
              age_limit_ms: {type: integer, minimum: 0}
              behind: {type: boolean, description: The age is above its limit.}
              restorable: {type: boolean}
              report_age_ms: {type: integer, minimum: 0, description: The time since the last report.}
        warnings:
          description: The lasting problems of which the server's log warns. Absent if there are none.
          type: array
          items:
            type: object
            required: [text, next, chosen]
            properties:
              text: {type: string}
              next: {type: string, description: What to do; may be empty.}
              chosen: {type: boolean, description: It follows from the server's options.}
        diagnosis: {$ref: '#/components/schemas/Diagnosis'}
        timing:
          description: What a member has measured, and how long it waits.
          type: object
          required:
            - configured_timeout_ms
            - election_timeout_ms
            - vote_wait_ms
            - loop_lag_us
            - starved
            - recent_elections
          properties:
            configured_timeout_ms: {$ref: '#/components/schemas/Number'}
            election_timeout_ms:
              description: The election timeout in force, which slow links lengthen.
              $ref: '#/components/schemas/Number'
            vote_wait_ms:
              description: The time that slow disks add to the wait for an election's result.
              $ref: '#/components/schemas/Number'
            loop_lag_us:
              description: How late the server's timers usually are.
              $ref: '#/components/schemas/Number'
            starved: {type: boolean, description: The lag is 15 ms or more.}
            recent_elections:
              description: The elections of the last five minutes, without transfers.
              $ref: '#/components/schemas/Number'
        leader_priority:
          description: The server's --leader-priority; absent if it is 0.
          $ref: '#/components/schemas/Number'
        fsync_p99_us:
          description: The 99th percentile of the latency of commits to the disk.
          $ref: '#/components/schemas/Number'
        commit_p99_us:
          description: >-
            On the leader, the 99th percentile of the time from the append of an entry to its
            commit; otherwise 0.
          $ref: '#/components/schemas/Number'
        writes:
          description: Writes of keys that this server has answered, including transactions.
          $ref: '#/components/schemas/Requests'
        reads:
          description: Reads of keys that this server has answered.
          $ref: '#/components/schemas/Requests'
        keys: {$ref: '#/components/schemas/Number'}
        store_bytes:
          description: The size that `quota_bytes` limits.
          $ref: '#/components/schemas/Number'
        quota_bytes: {$ref: '#/components/schemas/Number'}
        stored_bytes:
          description: The size of the store with compressed values, and with the dictionaries.
          $ref: '#/components/schemas/Number'
        memory_holds_bytes:
          description: The quota that this server's memory would hold if values compress as now.
          $ref: '#/components/schemas/Number'
        uptime_ms: {$ref: '#/components/schemas/Number'}
        version: {type: string}
        build_commit:
          description: >-
            The first 12 digits of the git commit that the server was built from, followed by
            `-dirty` if files differed from it. Empty if it is unknown.
          type: string
        cluster_id: {$ref: '#/components/schemas/Hash'}
        boot:
          description: The number of times that this server has started with its data.
          $ref: '#/components/schemas/Number'
        tls: {$ref: '#/components/schemas/TlsStatus'}
    TlsStatus:
      description: Present only if the server has TLS.
      type: object
      required: [transition, plain_peers, plain_clients]
      properties:
        transition: {type: boolean, description: Whether the server accepts plain connections too.}
        plain_peers:
          description: The ids of servers with a plain connection from or to this server.
          type: array
          items: {type: string}
        plain_clients:
          description: Up to 100 hosts of clients with a plain connection.
          type: array
          items: {type: string}
    Members:
      type: object
      required: [cluster_id, members, change]
      properties:
        cluster_id: {$ref: '#/components/schemas/Hash'}
        members:
          type: array
          items: {$ref: '#/components/schemas/Member'}
        change: {$ref: '#/components/schemas/Change'}
        old_voters:
          description: >-
            Present only while the voters change. Until the change is complete, every decision needs
            a majority of the old voters and a majority of the new ones.
          type: array
          items: {type: string}
        new_voters:
          description: Present only while the voters change.
          type: array
          items: {type: string}
    Member:
      type: object
      required: [id, address, http_address, learner, leader]
      properties:
        id: {type: string}
        address: {type: string}
        http_address: {type: string}
        learner: {type: boolean}
        leader: {type: boolean}
    Change:
      description: The change that is in progress, or null if there is none.
      type: [object, 'null']
      required: [kind, phase, id, progress]
      properties:
        kind: {type: string, enum: [join, move, promote, remove, replace]}
        phase: {type: string, enum: [catching_up, committing, joint]}
        id: {type: [string, 'null'], description: The learner that is catching up.}
        progress:
          description: >-
            How far the learner has caught up, from 0 to 1; null unless this server is the leader.
          type: [number, 'null']
          minimum: 0
          maximum: 1
    ServerId:
      description: The first character is a letter or a digit.
      type: string
      pattern: '^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$'
    Join:
      type: object
      additionalProperties: false
      required: [id, address]
      properties:
        id: {$ref: '#/components/schemas/ServerId'}
        address: {type: string, description: 'The address for other servers, as host:port.'}
        http_address: {type: string, description: 'The address for clients, as host:port.'}
        learner: {type: boolean, description: The server stays a learner and does not vote.}
    Remove:
      type: object
      additionalProperties: false
      required: [id]
      properties:
        id: {$ref: '#/components/schemas/ServerId'}
        force: {type: boolean, description: Removes the server even if a quorum may be lost.}
    Promote:
      type: object
      additionalProperties: false
      required: [id]
      properties:
        id: {$ref: '#/components/schemas/ServerId'}
    Transfer:
      type: object
      additionalProperties: false
      properties:
        to:
          description: The voter that becomes the leader; if absent, the one that is best prepared.
          $ref: '#/components/schemas/ServerId'
