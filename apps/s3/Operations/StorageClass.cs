using Rum.S3.Http;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>An object's storage class. Online classes differ only in price, so they are labels.</summary>
internal static class StorageClass
{
    public const string Header = "x-amz-storage-class",
        Standard = "STANDARD";

    /// <summary>The one among stored headers.</summary>
    public static string Of(string headers) => HeaderLines.Get(headers, Header) ?? Standard;

    /// <summary>What is stored for a header's value; null for STANDARD, which S3 does not send back.</summary>
    public static string? Parse(string? name) =>
        name switch
        {
            null or "" or Standard => null,
            "REDUCED_REDUNDANCY" or "STANDARD_IA" or "ONEZONE_IA" or "INTELLIGENT_TIERING" or "GLACIER_IR" => name,
            "GLACIER" or "DEEP_ARCHIVE" => throw S3Error.NotImplemented($"The archival storage class {name}"),
            _ => throw new S3Error(400, "InvalidStorageClass", $"'{name}' is not a valid storage class."),
        };
}
