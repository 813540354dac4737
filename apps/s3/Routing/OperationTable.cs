using Rum.S3.Http;

namespace Rum.S3.Routing;

/// <summary>Finds a request's operation among all that S3 has. No request falls through to another one.</summary>
internal sealed class OperationTable
{
    /// <summary>The parameter that selects ListObjectsV2. Other operations ignore it.</summary>
    public const string ListType = "list-type";

    private readonly Dictionary<string, Operation> _routes;
    private readonly HashSet<string> _subresources,
        _resources;

    public OperationTable(IEnumerable<Operation> implemented)
    {
        _routes = implemented.ToDictionary(static operation => operation.Route);
        _resources =
        [
            .. _routes.Keys.Concat(MissingOperations.Routes.Keys).Select(static route => route.Split(' ')[1]),
        ];
        _subresources = new HashSet<string>(
            _resources.SelectMany(static resource => resource.Split('?').Skip(1)).Except([ListType]),
            StringComparer.OrdinalIgnoreCase
        );
    }

    /// <summary>The operation that a request asks for. Throws if it is not implemented.</summary>
    public Operation Find(S3Request request)
    {
        string target =
            request.Key.Length > 0 ? "/bucket/key"
            : request.Bucket.Length > 0 ? "/bucket"
            : "/";
        string subresource = string.Join(
            '&',
            request.Query.All.Where(one => IsSubresource(request, one)).Select(static one => one.Name).Distinct()
        );
        if ((request.Method, target, subresource) is ("GET", "/bucket", "") && request.Query.Has(ListType))
            subresource = ListType;
        string resource = subresource.Length == 0 ? target : $"{target}?{subresource}",
            route = $"{request.Method} {resource}";
        if (
            (
                request.Header(HeaderGroups.CopySource) is not null
                && _routes.TryGetValue($"{route} copy", out Operation? operation)
            ) || _routes.TryGetValue(route, out operation)
        )
            return operation;
        if (MissingOperations.Routes.TryGetValue(route, out string? name))
            throw S3Error.NotImplemented(name);
        throw _resources.Contains(resource)
            ? new S3Error(405, "MethodNotAllowed", $"S3 has no operation {route}.")
            : S3Error.NotImplemented(route);
    }

    private static bool IsOption(string name) =>
        name is "versionId" or "partNumber"
        || name.StartsWith("x-", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("content-", StringComparison.OrdinalIgnoreCase);

    // S3 selects new operations by a parameter without a value, and a write must never take one for the plain
    // operation. A read may have such a parameter to bypass a cache.
    private bool IsSubresource(S3Request request, (string Name, string Value) parameter) =>
        parameter.Name.Length > 0
        && (
            _subresources.Contains(parameter.Name)
            || (request.Writes && parameter.Value.Length == 0 && !IsOption(parameter.Name))
        );
}
