using Rum.S3.Authorization;
using Rum.S3.Http;

namespace Rum.S3.Routing;

/// <summary>An implemented operation, with every part of a request that it honours.</summary>
/// <param name="Name">S3's name of it.</param>
/// <param name="Route">
/// Method, target and the query parameter that selects it: "PUT /bucket/key?tagging". " copy" follows where the
/// x-amz-copy-source header selects it.
/// </param>
/// <param name="Need">Which user rights and ACL grants allow it.</param>
/// <param name="RunAsync">Carries it out.</param>
/// <param name="Action">Its action in policies, without "s3:"; null: the same as its name.</param>
internal sealed record Operation(
    string Name,
    string Route,
    Need Need,
    Func<S3Request, Task> RunAsync,
    string? Action = null
)
{
    /// <summary>What a caller must be allowed.</summary>
    public Permission Permission { get; } = new($"s3:{Action ?? Name}", Need);

    /// <summary>The query parameter that selects it; empty for a plain operation.</summary>
    public string Subresource { get; } = Route.Split(' ')[1].Split('?').ElementAtOrDefault(1) ?? "";

    /// <summary>Its other query parameters.</summary>
    public string[] Parameters { get; init; } = [];

    /// <summary>Its x-amz- and conditional headers, in lowercase. A name that ends with "-" is a prefix.</summary>
    public string[] Headers { get; init; } = [];

    /// <summary>The XML of its body; null: it has none.</summary>
    public XmlShape? Document { get; init; }
}
