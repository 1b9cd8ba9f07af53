"""AWS Private CA, played by moto, with the behaviour of AWS that moto lacks."""
import io
import json
import threading
from collections.abc import Iterable
from typing import Any, Self
from unittest import mock

from cryptography import x509
from moto.acmpca.models import CertificateAuthority, acmpca_backends
from moto.moto_server.werkzeug_app import create_backend_app
from werkzeug.serving import make_server

ADDRESS = ("127.78.0.2", 4566)
REGION = "eu-central-1"
ENDPOINT = f"http://{ADDRESS[0]}:{ADDRESS[1]}"
# Nothing that an agent with these variables asks of AWS leaves the test.
ENVIRONMENT = {
    "AWS_ENDPOINT_URL": ENDPOINT, "AWS_ENDPOINT_URL_ACM_PCA": ENDPOINT, "AWS_ENDPOINT_URL_STS": ENDPOINT,
    "AWS_EC2_METADATA_SERVICE_ENDPOINT": ENDPOINT, "AWS_REGION": REGION, "AWS_ACCESS_KEY_ID": "AKIDTEST",
    "AWS_SECRET_ACCESS_KEY": "not-a-real-key", "AWS_SESSION_TOKEN": "", "AWS_CONFIG_FILE": "/dev/null",
    "AWS_SHARED_CREDENTIALS_FILE": "/dev/null",
}
_moto_extensions = CertificateAuthority._x509_extensions


def _extensions(authority: CertificateAuthority, request: x509.CertificateSigningRequest, template: str | None) -> Any:
    """moto does not know the template of subordinates."""
    more = [(x509.BasicConstraints(ca=True, path_length=0), True)] if "PathLen0" in (template or "") else []
    return _moto_extensions(authority, request, template) + more


class PrivateCA:
    """Every certificate is "in progress" when it is first asked for."""

    def __init__(self) -> None:
        # Actions that fail, each with its error.
        self.failing: dict[str, str] = {}
        # Actions whose next answer is lost on the way.
        self.lost: set[str] = set()
        self.idempotency_tokens: list[str] = []
        self._is_in_progress = False
        self._moto = create_backend_app("acm-pca")
        self._server = make_server(*ADDRESS, self._answer)
        self._patch = mock.patch.object(CertificateAuthority, "_x509_extensions", _extensions)

    def __enter__(self) -> Self:
        self._patch.start()
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._patch.stop()
        acmpca_backends.reset()

    def authorities(self) -> dict[str, str]:
        """The status of each CA, by its ARN."""
        return {arn: found.status for account in acmpca_backends.values() for arn, found in account[REGION].certificate_authorities.items()}

    def _answer(self, request: dict[str, Any], start: Any) -> Iterable[bytes]:
        action = request.get("HTTP_X_AMZ_TARGET", "").removeprefix("ACMPrivateCA.")
        error = self.failing.get(action)
        body = request["wsgi.input"].read(int(request["CONTENT_LENGTH"]))
        request["wsgi.input"] = io.BytesIO(body)
        if action == "IssueCertificate":
            self.idempotency_tokens.append(json.loads(body)["IdempotencyToken"])
            self._is_in_progress = True
        elif action == "GetCertificate" and self._is_in_progress:
            self._is_in_progress = False
            error = "RequestInProgressException"
        if action in self.lost:
            self.lost.remove(action)
            start("502 Bad Gateway", [])
            return []
        if not error:
            return self._moto(request, start)
        start("400 Bad Request", [("Content-Type", "application/x-amz-json-1.1")])
        return [json.dumps({"__type": error, "message": "as the test wants"}).encode()]
