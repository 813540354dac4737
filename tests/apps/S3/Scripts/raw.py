"""Signs and sends S3 requests exactly as they are given, however invalid."""
import collections
import hashlib
import hmac
import http.client
import re
import time
import urllib.parse


class Response(collections.namedtuple("Response", "status headers body")):
    def text(self, element):
        found = re.search(f"<{element}>([^<]*)<", self.body)
        return found[1] if found else ""

    @property
    def code(self):
        return self.text("Code") if self.status >= 300 else ""


def quote(text, safe=""):
    return urllib.parse.quote(text, safe=safe)


class Server:
    def __init__(self, url, key, secret):
        self.host, self.key, self.secret = urllib.parse.urlsplit(url).netloc, key, secret
        self.connection = http.client.HTTPConnection(self.host, timeout=60)

    def send(self, method, target, body="", headers=None, signed=True):
        """The target is /bucket/key?name=value&..., not yet percent-encoded."""
        path, _, query = target.partition("?")
        pairs = sorted((quote(n), quote(v)) for n, _, v in (one.partition("=") for one in query.split("&") if one))
        path, query = quote(path, "/"), "&".join(f"{name}={value}" for name, value in pairs)
        content = body.encode()
        headers = {"host": self.host, **{name.lower(): value for name, value in (headers or {}).items()}}
        if signed:
            headers.setdefault("x-amz-content-sha256", hashlib.sha256(content).hexdigest())
            headers.setdefault("x-amz-date", time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()))
            headers["authorization"] = self.authorization(method, path, query, headers)
        self.connection.request(method, f"{path}?{query}" if query else path, content, headers)
        answer = self.connection.getresponse()
        return Response(answer.status, {n.lower(): v for n, v in answer.getheaders()}, answer.read().decode())

    def do(self, method, target, body="", headers=None):
        """The same for a request that must succeed."""
        response = self.send(method, target, body, headers)
        assert response.status < 300, f"{method} {target}: {response.status} {response.body}"
        return response

    def authorization(self, method, path, query, headers):
        names, date = sorted(headers), headers["x-amz-date"]
        scope = f"{date[:8]}/us-east-1/s3/aws4_request"
        lines = [method, path, query, *(f"{name}:{headers[name]}" for name in names), "", ";".join(names)]
        digest = hashlib.sha256("\n".join([*lines, headers["x-amz-content-sha256"]]).encode()).hexdigest()
        key = f"AWS4{self.secret}".encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{digest}"]:
            key = hmac.digest(key, part.encode(), "sha256")
        return f"AWS4-HMAC-SHA256 Credential={self.key}/{scope}, SignedHeaders={';'.join(names)}, Signature={key.hex()}"


def xml(path, content=""):
    """xml("A/B", "c") is <A><B>c</B></A>."""
    for name in reversed(path.split("/")):
        content = f"<{name}>{content}</{name}>"
    return content


def fields(**values):
    """fields(A=1, B=2) is <A>1</A><B>2</B>."""
    return "".join(xml(name, value) for name, value in values.items())
