// The compiler's input: a translation unit that uses much of the standard library. It is compiled, never run.
#include <algorithm>
#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <random>
#include <ranges>
#include <regex>
#include <set>
#include <unordered_map>
#include <variant>
#include <vector>

template <typename Key> std::size_t report(const std::filesystem::path &path) {
    std::ifstream input(path);
    const std::regex word("[a-z]+");
    std::unordered_map<Key, std::vector<std::string>> groups;
    for (std::string line; std::getline(input, line);) {
        if (std::regex_search(line, word)) groups[static_cast<Key>(line.size())].push_back(line);
    }
    std::map<Key, std::variant<Key, std::string>> summary;
    for (const auto &[key, lines] : groups) summary.emplace(key, lines.front());
    std::vector<Key> keys;
    std::ranges::copy(summary | std::views::keys, std::back_inserter(keys));
    std::ranges::stable_sort(keys, std::greater<>());
    return std::async([&keys] { return keys.size(); }).get();
}

std::size_t report_all(const std::filesystem::path &path) {
    return report<int>(path) + report<long>(path) + report<double>(path);
}
