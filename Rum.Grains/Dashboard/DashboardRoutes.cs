using System.Diagnostics;
using System.Reflection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Rum.Grains.Dashboard;

/// <summary>
/// The routes of one Orleans host's dashboard. Its package is called by reflection: a reference would add the
/// dashboard's grains to every silo that embeds RUM. Routing has services of its own, so that the host needs none and
/// those of its own web application stay as they are. Any thread.
/// </summary>
internal sealed class DashboardRoutes : IServiceProvider
{
    private const string Package = "Orleans.Dashboard";

    private static readonly DiagnosticListener s_listener = new("Rum.Dashboard");

    private readonly Lazy<ServiceProvider> _routing = new(static () =>
        new ServiceCollection()
            .AddLogging()
            .AddRouting()
            .AddSingleton(s_listener)
            .AddSingleton<DiagnosticSource>(s_listener)
            .BuildServiceProvider()
    );
    private readonly IServiceProvider _host;
    private readonly Lazy<RequestDelegate> _routes;

    public DashboardRoutes(IServiceProvider host)
    {
        _host = host;
        // Built at the first request: the dashboard then compresses all its files and keeps them in memory.
        _routes = new Lazy<RequestDelegate>(Build);
    }

    /// <summary>Whether the dashboard's log stream is switched on.</summary>
    public bool StreamsLog
    {
        get
        {
            Type options = TypeOf("DashboardOptions");
            Type holder = typeof(IOptions<>).MakeGenericType(options);
            object value = ((IOptions<object>)_host.GetRequiredService(holder)).Value;
            return options.GetProperty("HideTrace")?.GetValue(value) is not true;
        }
    }

    /// <summary>Whether AddDashboard was called for these services.</summary>
    public static bool IsAdded(IServiceCollection services) => services.Any(static s => IsDashboards(s.ServiceType));

    /// <summary>Answers a request below /dashboard.</summary>
    public async Task AnswerAsync(HttpContext context)
    {
        IServiceProvider before = context.RequestServices;
        context.RequestServices = this;
        // The silo's own routing has found this delegate; the dashboard's finds the page.
        context.SetEndpoint(null);
        context.Request.RouteValues.Clear();
        try
        {
            await _routes.Value(context);
        }
        finally
        {
            context.RequestServices = before;
        }
    }

    /// <inheritdoc/>
    public object? GetService(Type serviceType) =>
        (IsDashboards(serviceType) ? _host : _routing.Value).GetService(serviceType);

    private static bool IsDashboards(Type service) =>
        service.Namespace?.StartsWith(Package, StringComparison.Ordinal) == true
        || service.GenericTypeArguments.Any(IsDashboards);

    private static Type TypeOf(string name) => Type.GetType($"{Package}.{name}, {Package}", throwOnError: true)!;

    private RequestDelegate Build()
    {
        var map = TypeOf("ServiceCollectionExtensions")
            .GetMethod("MapOrleansDashboard", BindingFlags.Public | BindingFlags.Static)!
            .CreateDelegate<Func<IEndpointRouteBuilder, string, RouteGroupBuilder>>();
        return new ApplicationBuilder(this).UseRouting().UseEndpoints(routes => map(routes, "/dashboard")).Build();
    }
}
