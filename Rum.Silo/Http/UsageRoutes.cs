using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Council;

namespace Rum.Silo.Http;

/// <summary>/rum/api/usage, which passes the leader's report on, and /rum/login.</summary>
internal sealed class UsageRoutes(ClusterWatch watch, NameAccess? names)
{
    private const int RowsDefault = 200;

    public void Map(WebApplication app)
    {
        app.MapGet("/rum/api/usage", UsageAsync);
        app.MapGet("/rum/login", (HttpContext context) =>
            Admits(context) ? Results.Redirect("../rum") : Challenge(context)
        );
    }

    private static IResult Challenge(HttpContext context)
    {
        context.Response.Headers.WWWAuthenticate = HttpAccess.PasswordChallenge;
        return Results.Text(
            "names need a login: user rum, with the silo's --dashboard-password or the one that its log names\n",
            statusCode: StatusCodes.Status401Unauthorized
        );
    }

    private bool Admits(HttpContext context) => names?.Admits(context) == true;

    // A browser that has logged in to the dashboard sends its password here only when challenged, which login asks for.
    private async Task<IResult> UsageAsync(HttpContext context, string? search, int? rows, ulong? program, bool? login)
    {
        if (search?.Length > GetUsage.SearchLengthMax || rows is < 1 or > GetUsage.RowsMax)
            return Results.Text(
                $"search has at most {GetUsage.SearchLengthMax} characters, and rows is 1 to {GetUsage.RowsMax}\n",
                statusCode: StatusCodes.Status400BadRequest
            );
        var request = new GetUsage(rows ?? RowsDefault, Admits(context))
        {
            Search = search?.Trim() ?? "",
            Program = new SessionId(program ?? 0),
        };
        if (login == true && !request.WithNames)
            return Challenge(context);
        context.Response.Headers.CacheControl = "no-store";
        try
        {
            UsageAnswer answer = await watch.AskAsync<UsageAnswer>(request, context.RequestAborted);
            return Results.Bytes(answer.Json, "application/json");
        }
        catch (Exception e) when (e is CouncilUnreachableException or OperationCanceledException)
        {
            return Results.Text(e.Message + "\n", statusCode: StatusCodes.Status503ServiceUnavailable);
        }
    }
}
