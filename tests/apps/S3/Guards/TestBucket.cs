using System.Text.RegularExpressions;

namespace Rum.Tests.Guards;

/// <summary>A new bucket with the object "o", and short ways to send requests about it.</summary>
internal sealed class TestBucket
{
    /// <summary>A user who may write to every bucket, with the same secret as the owner.</summary>
    public const string Writer = "writer";

    public const string Content = "original";

    public TestBucket(S3Process server)
    {
        Server = server;
        Do(new("POST", "/_/users", "", $"{Writer} {S3Process.Secret} *=write"));
        Do(new("PUT", Path));
        Do(new("PUT", Object, "", Content));
    }

    public S3Process Server { get; set; }

    public string Path { get; } = $"/b{Guid.NewGuid():N}";

    public string Object => $"{Path}/o";

    /// <summary>Sends a request as it is.</summary>
    public (int Status, string Body) Ask(RawRequest request) => request.Ask(Server.Port);

    /// <summary>Sends a request as the owner. It must succeed.</summary>
    public string Do(RawRequest request)
    {
        (int status, string body) = Ask(request.Signed());
        Assert.True(status is >= 200 and < 300, $"{status} {body}");
        return body;
    }

    /// <summary>The error code that a signed request gets, or its status if it succeeds.</summary>
    public string Code(RawRequest request, string key = S3Process.Key)
    {
        (int status, string body) = Ask(request.Signed(key));
        return status < 300 ? $"{status}" : Assert.Single(Texts(body, "Code"));
    }

    /// <summary>A header of the response to a request, which must succeed; null: it has none.</summary>
    public string? Header(RawRequest request, string name, string key = S3Process.Key)
    {
        (int status, string head, string body) = request.Signed(key).Send(Server.Port);
        Assert.True(status is >= 200 and < 300, $"{status} {body}");
        Match line = Regex.Match(head, $"\n{name}: (.*)\r", RegexOptions.IgnoreCase);
        return line.Success ? line.Groups[1].Value : null;
    }

    /// <summary>The texts of all elements of a name, as they are written.</summary>
    public static string[] Texts(string xml, string name) =>
        [.. Regex.Matches(xml, $"<{name}>([^<]*)</{name}>").Select(static match => match.Groups[1].Value)];

    public void SetVersioning(string status) =>
        Do(
            new(
                "PUT",
                Path,
                "versioning",
                $"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>"
            )
        );

    public void EnableLock(string rule = "")
    {
        SetVersioning("Enabled");
        Do(
            new(
                "PUT",
                Path,
                "object-lock",
                $"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
                    + $"{rule}</ObjectLockConfiguration>"
            )
        );
    }

    /// <summary>Uploads one part, and returns the request that completes the upload.</summary>
    public RawRequest Upload(RawRequest create)
    {
        string query = $"uploadId={Texts(Do(create), "UploadId")[0]}";
        string? tag = Header(new("PUT", create.Path, $"partNumber=1&{query}", "part"), "ETag");
        return new(
            "POST",
            create.Path,
            query,
            $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{tag}</ETag></Part>"
                + "</CompleteMultipartUpload>"
        );
    }

    public string Read() => Do(new("GET", Object));

    /// <summary>Sets a policy of one statement about everybody and every object.</summary>
    public void SetPolicy(string effect, string action, string condition = "{}") =>
        Do(
            new(
                "PUT",
                Path,
                "policy",
                $$"""{"Statement":{"Effect":"{{effect}}","Principal":"*","Action":"{{action}}","""
                    + $$""" "Resource":"arn:aws:s3:::{{Path[1..]}}/*","Condition":{{condition}} } }"""
            )
        );

    /// <summary>An unsigned HTML form that uploads "o".</summary>
    public RawRequest Form(string name, string value)
    {
        (string Name, string Value)[] fields = [("key", "o"), (name, value), ("file\"; filename=\"a", "from a form")];
        string body = string.Concat(
            fields.Select(static field =>
                $"--edge\r\nContent-Disposition: form-data; name=\"{field.Name}\"\r\n\r\n{field.Value}\r\n"
            )
        );
        return new RawRequest("POST", Path, "", body + "--edge--\r\n").With(
            "content-type",
            "multipart/form-data; boundary=edge"
        );
    }
}
