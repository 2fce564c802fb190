"""Where the credentials and the endpoint for S3 come from. All services are local mocks."""

import json
import time
from datetime import datetime, timedelta, timezone
from urllib.parse import parse_qsl

from failing_s3 import FailingS3, MockHandler, MockServer, error, xml
from harness import BackupCase, eventually

ROLES = "/latest/meta-data/iam/security-credentials/"
ARN = "arn:aws:iam::123456789012:role/backup"
NO_BACKUP = 3


class Issuer(MockServer):
    """Plays STS, the agent of a container, and the metadata service of an instance."""

    def __init__(self):
        super().__init__(IssuerHandler)
        self.life_s = 3600
        self.refusal = None  # a status and a body
        self.asked = []  # the service, and what the client has shown to it
        self.issued = []

    def issue(self, token_name):
        self.issued.append(key := f"key{len(self.issued)}")
        expiry = datetime.now(timezone(timedelta(hours=-5))) + timedelta(seconds=self.life_s)
        return {
            "AccessKeyId": key,
            "SecretAccessKey": "hidden-secret",
            token_name: f"hidden-{key}",
            "Expiration": expiry.isoformat(),
        }


class IssuerHandler(MockHandler):
    def answer(self):
        issuer = self.server
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        if self.command == "POST" and self.path == "/":
            issuer.asked.append(("sts", dict(parse_qsl(body))))
        elif self.path == "/container":
            issuer.asked.append(("container", self.headers["Authorization"]))
        else:
            issuer.asked.append(("instance", self.path))
        if issuer.refusal:
            return issuer.refusal
        if self.command == "POST":
            fields = (xml(*field) for field in issuer.issue("SessionToken").items())
            result = xml("AssumeRoleWithWebIdentityResult", xml("Credentials", *fields))
            return 200, xml("AssumeRoleWithWebIdentityResponse", result)
        if self.command == "PUT" and self.headers["X-aws-ec2-metadata-token-ttl-seconds"]:
            return 200, "session"
        if self.path != "/container" and self.headers["X-aws-ec2-metadata-token"] != "session":
            return 401, ""
        if self.path in ("/container", ROLES + "backup"):
            return 200, json.dumps(issuer.issue("Token"))
        return (200, "backup\n") if self.path == ROLES else (404, "")

    def handle_request(self):
        status, text = self.answer()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_PUT = do_POST = handle_request


class Credentials(BackupCase):
    def setUp(self):
        super().setUp()
        self.s3, self.issuer = self.enterContext(FailingS3()), self.enterContext(Issuer())
        self.s3.spoil = self.check_signer
        self.signers, self.revoked = [], set()
        self.url = f"s3://bucket/anchor?endpoint={self.s3.url}"
        self.token = self.path("token")
        self.token.write_text("hidden-token\n")
        # All services are mocks on the loopback.
        self.environment = {
            "AWS_CONFIG_FILE": str(self.path("config")),
            "AWS_ENDPOINT_URL_STS": self.issuer.url,
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.issuer.url,
        }
        self.web = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token), "AWS_ROLE_ARN": ARN}
        self.container = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": self.issuer.url + "/container"}

    def check_signer(self, request, carry_out):
        key = request.signer
        self.signers.append(key)
        if key in self.issuer.issued and request.headers["x-amz-security-token"] != f"hidden-{key}":
            return error(403, "InvalidToken")
        return error(400, "ExpiredToken") if key in self.revoked else carry_out()

    def listed(self, environment, code=NO_BACKUP):
        """Returns what the command has said."""
        self.issuer.asked.clear()
        said = self.from_backup("backup", "list", environment=environment, code=code).error
        self.assertNotIn("hidden", said)
        return said

    def write_until(self, agent, condition):
        eventually(lambda: agent.runs() and self.put("a", str(time.time())) and condition())

    def test_sources_have_an_order(self):
        everything = self.web | self.container
        self.listed(everything)
        self.assertEqual([service for service, _ in self.issuer.asked], ["sts"])
        self.path("config").write_text("[default]\naws_access_key_id=file\naws_secret_access_key=s")
        self.listed(everything)
        self.assertEqual((self.signers[-1], self.issuer.asked), ("file", []))
        everything |= {"AWS_ACCESS_KEY_ID": "variable", "AWS_SECRET_ACCESS_KEY": "s"}
        self.listed(everything)
        self.assertEqual((self.signers[-1], self.issuer.asked), ("variable", []))
        self.url += "&credentials=instance"
        self.listed(everything)
        self.assertEqual(self.issuer.asked[-1], ("instance", ROLES + "backup"))

    def test_instance_role_is_used_only_on_request(self):
        self.assertIn("?credentials=instance", self.listed({}, code=10))
        self.assertEqual(self.issuer.asked, [])
        self.path("config").write_text("[default]\ncredential_source = Ec2InstanceMetadata\n")
        self.assertIn("DISABLED", self.listed({"AWS_EC2_METADATA_DISABLED": "true"}, code=10))
        self.assertEqual(self.issuer.asked, [])
        self.listed({})
        self.assertEqual(self.signers[-1], "key0")
        self.path("config").write_text(f"[default]\nrole_arn={ARN}\nsource_profile=other\n")
        self.assertIn("role_arn", self.listed(self.container, code=10))

    def test_keys_beside_a_role_get_a_warning(self):
        keys = "[default]\naws_access_key_id=file\naws_secret_access_key=s\n"
        self.path("config").write_text(keys)
        self.assertNotIn("role_arn", self.listed({}))
        self.path("config").write_text(f"{keys}role_arn={ARN}\n")
        self.assertIn("ignoring role_arn", self.listed({}))
        self.start_cluster()
        self.start_agent().says("ignoring role_arn")

    def test_container_gets_its_token_without_a_proxy(self):
        self.container |= {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "Basic hidden"}
        # As a proxy, this mock of S3 passes only requests for itself.
        self.listed(self.container | {"http_proxy": self.s3.url})
        self.assertEqual(self.issuer.asked, [("container", "Basic hidden")])
        self.container |= {"AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.token)}
        self.token.write_text("hidden-token\r\n", encoding="utf-16")
        self.listed(self.container)
        self.assertEqual(self.issuer.asked, [("container", "hidden-token")])
        self.token.write_text("hidden\nInjected: header\n")
        self.assertIn("on one line", self.listed(self.container, code=10))
        # This address leads to the mock too, but is not that of the loopback.
        other = f"http://0.0.0.0:{self.issuer.server_port}/container"
        self.assertIn("https://", self.listed({"AWS_CONTAINER_CREDENTIALS_FULL_URI": other}, 10))
        self.assertEqual(self.issuer.asked, [])

    def test_profile_names_the_web_identity_and_the_services(self):
        self.path("config").write_text(
            f"[profile  backup] ; for anchor\r\nweb_identity_token_file = ~/token\r\n"
            f"role_arn = {ARN} # production\r\nrole_session_name = nightly\r\nservices = local\r\n"
            f"[services local]\r\nsts =\r\n  endpoint_url = {self.issuer.url}\r\n"
            f"s3 =\r\n\tendpoint_url = {self.s3.url}\r\n",
            encoding="utf-8-sig",
        )
        del self.environment["AWS_ENDPOINT_URL_STS"]
        self.url = "s3://bucket/anchor"
        # The section overrides this endpoint, which keeps a mistake from leading to AWS.
        self.path(".aws").mkdir()
        self.path(".aws/credentials").write_text(f"[backup]\nendpoint_url={self.issuer.url}/no\n")
        self.listed({"AWS_PROFILE": "backup", "HOME": str(self.directory)})
        form = {
            "Action": "AssumeRoleWithWebIdentity",
            "Version": "2011-06-15",
            "RoleArn": ARN,
            "RoleSessionName": "nightly",
            "WebIdentityToken": "hidden-token",
        }
        self.assertEqual(self.issuer.asked, [("sts", form)])

    def test_errors_name_their_cause_and_no_secret(self):
        cause = xml("Code", "InvalidIdentityToken") + xml("Message", "bad: hidden-token")
        self.issuer.refusal = 400, xml("ErrorResponse", xml("Error", cause))
        self.assertIn("InvalidIdentityToken", self.listed(self.web, code=10))
        self.issuer.refusal = 200, '{"SecretAccessKey": "hidden-secret"}'
        self.assertIn("has no credentials", self.listed(self.container, code=10))
        self.token.unlink()
        self.assertIn(str(self.token), self.listed(self.web, code=10))

    def test_short_lived_credentials_are_renewed_with_the_new_token(self):
        self.start_cluster()
        self.issuer.life_s = 0.5
        agent = self.start_agent(environment=self.web)
        self.write_until(agent, lambda: len(set(self.signers)) > 3)
        self.path("next").write_text("rotated")
        self.path("next").replace(self.token)
        self.write_until(agent, lambda: self.issuer.asked[-1][1]["WebIdentityToken"] == "rotated")
        agent.catch_up()
        self.assertEqual(agent.metric("failures_total"), 0, agent.output())

    def test_token_for_another_server_does_not_go_to_aws(self):
        del self.environment["AWS_ENDPOINT_URL_STS"]
        # If the refusal were missing, this proxy would get the request.
        variables = {"AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token), "https_proxy": self.issuer.url}
        said = self.from_backup("backup", "list", code=10, environment=variables).error
        self.assertIn("name the server that takes", said)

    def test_agent_outlasts_failures_of_the_source(self):
        self.start_cluster()
        self.issuer.refusal = 503, ""
        agent = self.start_agent(environment=self.container)
        agent.says("cannot get credentials")
        self.issuer.refusal = None
        agent.catch_up()
        failures = agent.metric("failures_total")
        self.assertEqual(self.issuer.issued, ["key0"])

        self.issuer.life_s = 6
        self.revoked.add("key0")
        self.write_until(agent, lambda: "key1" in self.signers)
        self.assertEqual(agent.metric("failures_total"), failures, agent.output())

        # A renewal fails while the credentials are valid.
        self.issuer.refusal = 503, ""
        self.issuer.asked.clear()
        self.write_until(agent, lambda: self.issuer.asked)
        earlier = set(self.issuer.issued)
        self.issuer.refusal = None
        self.write_until(agent, lambda: self.signers[-1] not in earlier)
        self.assertNotIn("hidden", agent.output())
