using Aspire.Hosting.ApplicationModel;
using Rum.Testing;

namespace Aspire.Hosting;

/// <summary>A RUM development silo. It keeps its data in memory, until it stops.</summary>
public sealed class RumResource : ExecutableResource, IResourceWithConnectionString
{
    internal RumResource(string name, string directory, SiloLaunch launch)
        : base(name, "env", directory) => Launch = launch;

    /// <summary>The connection string for <c>AddRumClient</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => ReferenceExpression.Create($"{Launch.ConnectionString}");

    internal SiloLaunch Launch { get; }

    IEnumerable<KeyValuePair<string, ReferenceExpression>> IResourceWithConnectionString.GetConnectionProperties() =>
        [new("Map", ReferenceExpression.Create($"{Launch.MapEndpoint}"))];
}
