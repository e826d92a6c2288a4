plumbline_script(weave NAME test_plants)
