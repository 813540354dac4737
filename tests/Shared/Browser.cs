using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Rum.Tests.Web;

/// <summary>One page in Debian's headless build of Chromium.</summary>
internal sealed class Browser : IAsyncDisposable
{
    private const string Chromium = "/usr/bin/chromium-headless-shell";
    private static readonly string[] Flags =
    [
        "--headless",
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
    ];

    // The driver is a Node.js process. It exits when its input closes, which it does when the test process exits.
    private static readonly Lazy<Task<IPlaywright>> s_playwright = new(Playwright.CreateAsync);

    private readonly IBrowserContext _context;
    private readonly DirectoryInfo _user;

    private Browser(IBrowserContext context, DirectoryInfo user, IPage page)
    {
        _context = context;
        _user = user;
        Page = page;
    }

    public IPage Page { get; }

    /// <summary>What went wrong on the page: errors of its script, and requests to anybody but the silo.</summary>
    public List<string> Complaints { get; } = [];

    /// <summary>Skips the test where there is no browser.</summary>
    public static void Require()
    {
        Needs.Installed(File.Exists(Chromium), "chromium-headless-shell");
    }

    public static async Task<Browser> OpenAsync(
        Uri address,
        int width = 1440,
        int height = 900,
        ColorScheme scheme = ColorScheme.Light,
        string ready = "#link[data-state=live]",
        string? password = null
    )
    {
        DirectoryInfo user = Directory.CreateTempSubdirectory("rum-web-");
        IPlaywright playwright = await s_playwright.Value;
        IBrowserContext context = await playwright.Chromium.LaunchPersistentContextAsync(
            user.FullName,
            new BrowserTypeLaunchPersistentContextOptions
            {
                ExecutablePath = Chromium,
                Args = Flags,
                ColorScheme = scheme,
                HttpCredentials = password is null
                    ? null
                    : new HttpCredentials { Username = "rum", Password = password },
                ViewportSize = new ViewportSize { Width = width, Height = height },
            }
        );
        context.SetDefaultTimeout((float)Eventually.Patience.TotalMilliseconds);
        IPage page = context.Pages.Count > 0 ? context.Pages[0] : await context.NewPageAsync();
        var browser = new Browser(context, user, page);
        // The dashboard's errors do not name the request.
        string lastFailure = "";
        page.Response += (_, response) =>
        {
            if (response.Status >= 500)
                lastFailure = $"{response.Status} from {new Uri(response.Url).PathAndQuery}, then: ";
        };
        page.PageError += (_, error) =>
        {
            if (!IsDrawnTooEarly(error))
                browser.Complain(lastFailure + error);
        };
        page.Request += (_, request) =>
        {
            if (
                new Uri(request.Url) is { Scheme: "http" or "https" or "ws" } asked
                && asked.Authority != address.Authority
            )
                browser.Complain("asks " + request.Url);
        };
        await page.GotoAsync(address.ToString());
        await page.Locator(ready).WaitForAsync();
        return browser;
    }

    public Task<string> TextAsync(string selector) => Page.Locator(selector).InnerTextAsync();

    /// <summary>Waits until an element says what is expected.</summary>
    public async Task UntilAsync(string selector, Func<string, bool> expected, string what)
    {
        string said = "";
        await Eventually.Async(
            async () => expected(said = await TextAsync(selector)),
            what,
            () => $"{selector}: {said}"
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _context.CloseAsync();
        _user.Delete(recursive: true);
    }

    // A page of Orleans' own dashboard throws if its other answers arrive before the first counters. It is drawn again
    // when those arrive, which DashboardTests checks.
    private static bool IsDrawnTooEarly(string error) =>
        Regex.IsMatch(
            error,
            @"^TypeError: Cannot read properties of undefined .*"
                + @"\s+at \w+\.render(Graphs)? \(\S+/dashboard/index\.min\.js:"
        );

    private void Complain(string what)
    {
        lock (Complaints)
            Complaints.Add(what);
    }
}
