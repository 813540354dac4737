using Rum.Core.Council;
using Rum.Silo.Control;

namespace Rum.Cli.Planes;

/// <summary>The Orleans plane of a silo. It can be run and stopped any number of times.</summary>
/// <remarks>An interface, so that a silo on the static plane loads none of Orleans' assemblies.</remarks>
internal interface IPlane : IAsyncDisposable
{
    /// <summary>What forwards the commands of programs to the grains.</summary>
    IRequestCarrier Carrier { get; }

    /// <summary>Runs beside the silo until stopped.</summary>
    Task RunAsync(MembershipProvider provider, CancellationToken stop);
}
