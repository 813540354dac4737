using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>What a request's headers specify about the object that it creates.</summary>
internal static class NewObject
{
    /// <summary>The object, without its bytes.</summary>
    public static StoredObject Of(S3Request request, DateTimeOffset now) =>
        new()
        {
            Key = request.Key,
            Created = now,
            Headers = LockRequest.FromHeaders(request, now).WriteTo(StoredHeaders.From(request.Http.Request.Headers)),
            Tags = Tagging.FromHeader(request.Header("x-amz-tagging")),
            Acl = Acl.FromHeader(request),
        };
}
