plumbline_room(test_scripts LIBS GTest::gtest)
