namespace Rum.S3.Http;

/// <summary>Refuses a request that asks for more than this server implements, before anything is changed.</summary>
internal static class Unsupported
{
    /// <summary>Checks the request for an operation, which is named by its subresource.</summary>
    public static void Refuse(S3Request request, string subresource)
    {
        // Each of these would replace the whole object with a piece of it.
        if (request.Method == "PUT" && subresource.Length == 0)
        {
            if (request.Query.Has("partNumber"))
                throw S3Error.InvalidArgument("partNumber requires an uploadId.");
            if (request.Query["versionId"] is { Length: > 0 })
                throw S3Error.InvalidArgument("This operation does not accept a versionId.");
            if (request.Header("Content-Range") is not null)
                throw S3Error.NotImplemented("A PUT with Content-Range");
        }
        foreach (string name in (string[])["x-amz-write-offset-bytes", "x-amz-rename-source"])
            if (request.Header(name) is not null)
                throw S3Error.NotImplemented($"The header {name}");
    }
}
