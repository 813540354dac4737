using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Rum.Testing;

namespace Aspire.Hosting;

/// <summary>Adds RUM to an AppHost.</summary>
public static class RumResourceExtensions
{
    /// <summary>Adds a development silo on free loopback ports, with its health and a link to its dashboard.</summary>
    /// <param name="builder">The AppHost's builder.</param>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="memoryBytes">Its capacity, at least 1 MiB. Only stored pages take memory.</param>
    /// <exception cref="InvalidOperationException">The application is being published.</exception>
    /// <exception cref="PlatformNotSupportedException">This is not x86-64 Linux.</exception>
    public static IResourceBuilder<RumResource> AddRum(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        long memoryBytes = SiloLaunch.DefaultMemoryBytes
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder.ExecutionContext.IsPublishMode)
            throw new InvalidOperationException(
                "A development silo cannot be published. If builder.ExecutionContext.IsPublishMode, refer to your "
                    + $"cluster with builder.AddConnectionString(\"{name}\") instead."
            );
        var launch = new SiloLaunch(memoryBytes);
        builder.Eventing.Subscribe<BeforeStartEvent>(
            (start, _) =>
            {
                IHostApplicationLifetime host = start.Services.GetRequiredService<IHostApplicationLifetime>();
                host.ApplicationStopped.Register(launch.Dispose);
                return Task.CompletedTask;
            }
        );
        // Aspire cannot remove an inherited variable, so the silo starts through env.
        string[] unset = [.. SiloLaunch.ForeignVariables.Select(static it => $"--unset={it}")];
        return builder
            .AddResource(new RumResource(name, builder.AppHostDirectory, launch))
            .WithArgs([.. unset, SiloLaunch.Command, .. launch.Arguments])
            // The dashboard admits the silo's own user by the peer's socket, which a proxy would hide.
            .WithHttpEndpoint(port: launch.Dashboard.Port, targetPort: launch.Dashboard.Port, isProxied: false)
            .WithUrlForEndpoint("http", url => (url.Url, url.DisplayText) = (launch.Dashboard.AbsoluteUri, "Dashboard"))
            .WithHttpHealthCheck("/health/ready");
    }

    /// <summary>
    /// Passes the silo's connection string to a project or executable, and makes the silo its default cluster, so that
    /// clients in any language need no options.
    /// </summary>
    /// <exception cref="InvalidOperationException">The resource is a container.</exception>
    public static IResourceBuilder<T> WithReference<T>(
        this IResourceBuilder<T> builder,
        IResourceBuilder<RumResource> silo
    )
        where T : IResourceWithEnvironment
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(silo);
        if (builder.Resource is ContainerResource)
            throw new InvalidOperationException(
                $"The container {builder.Resource.Name} cannot reach a development silo, which listens on loopback. "
                    + "Run it as a project or executable, or refer to a cluster with AddConnectionString."
            );
        return builder
            .WithReference((IResourceBuilder<IResourceWithConnectionString>)silo)
            .WithEnvironment(context =>
            {
                foreach ((string name, string value) in silo.Resource.Launch.ClientVariables)
                    context.EnvironmentVariables[name] = value;
            });
    }
}
