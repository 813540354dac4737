namespace Rum.Tests.Guards;

/// <summary>A new bucket with the object "o", and short ways to send requests about it.</summary>
internal sealed class TestBucket
{
    /// <summary>A user who may write to every bucket, with the same secret as the owner.</summary>
    public const string Writer = "writer";

    public const string Content = "original";

    private readonly int _port;

    public TestBucket(ServerFixture fixture)
    {
        _port = fixture.Server.Port;
        Do(new("POST", "/_/users", "", $"{Writer} {S3Process.Secret} *=write"));
        Do(new("PUT", Path));
        Do(new("PUT", Object, "", Content));
    }

    public string Path { get; } = $"/b{Guid.NewGuid():N}";

    public string Object => $"{Path}/o";

    /// <summary>Sends a request as it is.</summary>
    public (int Status, string Body) Ask(RawRequest request) => request.Ask(_port);

    /// <summary>Sends a request as the owner. It must succeed.</summary>
    public string Do(RawRequest request)
    {
        (int status, string body) = Ask(request.Signed());
        Assert.True(status is >= 200 and < 300, $"{status} {body}");
        return body;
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
