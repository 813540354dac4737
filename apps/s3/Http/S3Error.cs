namespace Rum.S3.Http;

/// <summary>An answer that refuses something, with S3's code, status and a sentence for a person.</summary>
internal sealed class S3Error(int status, string code, string message) : Exception(message)
{
    /// <summary>The HTTP status.</summary>
    public int Status => status;

    /// <summary>S3's name of the error.</summary>
    public string Code => code;

    public static S3Error AccessDenied(string why = "Access denied.") => new(403, "AccessDenied", why);

    public static S3Error InvalidArgument(string why) => new(400, "InvalidArgument", why);

    public static S3Error InvalidRequest(string why) => new(400, "InvalidRequest", why);

    public static S3Error MalformedXml(string why) => new(400, "MalformedXML", why);

    public static S3Error NoSuchBucket(string bucket) =>
        new(404, "NoSuchBucket", $"The bucket '{bucket}' does not exist.");

    public static S3Error NoSuchKey() => new(404, "NoSuchKey", "The specified key does not exist.");

    public static S3Error NoSuchVersion() => new(404, "NoSuchVersion", "The specified version does not exist.");

    public static S3Error NoSuchUpload() =>
        new(404, "NoSuchUpload", "The multipart upload does not exist. It may have been completed or aborted.");

    public static S3Error NotImplemented(string what) =>
        new(501, "NotImplemented", $"{what} is not implemented. docs/using/s3.md lists the supported features.");

    public static S3Error PreconditionFailed(string condition) =>
        new(412, "PreconditionFailed", $"The precondition {condition} failed.");

    public static S3Error Full(string why) => new(507, "ServiceUnavailable", $"The silos are out of capacity: {why}");
}
