using Microsoft.Extensions.Logging;
using Rum.Silo;
using Rum.Silo.Configuration;

namespace Rum.Cli.Planes;

/// <content>Orleans is built in.</content>
internal static partial class PlaneCatalog
{
    static partial void FindOrleans(ref Func<SiloNode, ILoggerFactory, IPlane>? make) =>
        make = (node, loggers) => new OrleansPlane(node, loggers);

    static partial void CheckTls(OrleansSettings settings, ref string wrong) =>
        OrleansPlane.CheckCertificate(settings, ref wrong);
}
