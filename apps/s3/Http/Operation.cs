namespace Rum.S3.Http;

/// <summary>One thing that clients can ask for.</summary>
/// <param name="Action">S3's name of what it takes: "s3:GetObject".</param>
/// <param name="Need">What rights it takes.</param>
/// <param name="RunAsync">Does it.</param>
/// <param name="Subresource">The query parameter that selects it; empty for the plain operation.</param>
internal sealed record Operation(string Action, Need Need, Func<S3Request, Task> RunAsync, string Subresource = "");
