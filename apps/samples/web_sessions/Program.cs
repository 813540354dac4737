// A web application whose instances share their sessions. Start a silo and two instances:
//   rum silo run --dev
//   web_sessions --urls http://127.0.0.1:5001
//   web_sessions --urls http://127.0.0.1:5002
// A browser then sees one visit counter at both addresses. --endpoints and --key-file select another cluster.
using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Rum;
using WebSessions;

WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(args);
builder.Services.AddRumSharedCache(Connect);
AddSessions(builder.Services);

// Every instance must be able to decrypt the session cookie.
builder.Services.AddRumSharedMap(Connect);
builder.Services.AddDataProtection().SetApplicationName("web_sessions");
builder
    .Services.AddOptions<KeyManagementOptions>()
    .Configure<RumSharedMap>((options, map) => options.XmlRepository = new SharedKeyRing(map));

WebApplication app = builder.Build();
app.UseSession();
app.MapGet("/", CountVisitAsync);
app.Run();

void Connect(RumSharedMapOptions options)
{
    options.Endpoints = builder.Configuration["endpoints"] ?? options.Endpoints;
    options.KeyFile = builder.Configuration["key-file"];
}

// ASP.NET Core does not promise that sessions work trimmed. make packages tests that they do here.
[UnconditionalSuppressMessage("Trimming", "IL2026")]
static void AddSessions(IServiceCollection services) => services.AddSession();

static async Task CountVisitAsync(HttpContext http)
{
    await http.Session.LoadAsync();
    int visits = (http.Session.GetInt32("visits") ?? 0) + 1;
    http.Session.SetInt32("visits", visits);
    await http.Session.CommitAsync();
    await http.Response.WriteAsync($"visit {visits}\n");
}
